#!/bin/sh
# Keeps a set in the shared folder.
echo '{"protocol":1}'
echo "$NAME started" >&2
: >> "$RUN/set"
while read -r line; do
    case $line in
    *final*) echo "{\"type\":\"ok\",\"value\":[$(paste -sd, "$RUN/set")]}" ;;
    *) value=${line##*:}; echo "${value%?}" >> "$RUN/set"; echo '{"type":"ok"}' ;;
    esac
done
