//! Lets RabbitMQ from an image count its unacknowledged messages, as its recipe does. Without those
//! counts, a message that a consumer still holds would seem lost.

use std::collections::BTreeMap;

/// The broker's script appends the words of this variable to Erlang's arguments.
const ARGUMENTS: &str = "RABBITMQ_SERVER_START_ARGS";

/// An argument cannot have spaces, so this one evaluates the text of another variable.
const EVALUATE: &str = "erl_eval:exprs(element(2,erl_parse:parse_exprs(\
    element(2,erl_scan:string(os:getenv(\"AFTERMATH_QUEUE_COUNTS\"))))),[])";

const PORT: u16 = 35_671;

/// Adds to the broker's variables.
pub fn count_queues(variables: &mut BTreeMap<String, String>) {
    let program = format!(
        r#"spawn(fun() ->
    {{ok, Listener}} = gen_tcp:listen({PORT}, [{{reuseaddr, true}}, {{active, false}}]),
    Line = fun(Queue) ->
        [{{name, {{resource, _, queue, Name}}}}, {{_, Ready}}, {{_, Taken}}] =
            rabbit_amqqueue:info(Queue, [name, messages_ready, messages_unacknowledged]),
        [integer_to_list(Ready), " ", integer_to_list(Taken), " ", Name, "\n"]
    end,
    Serve = fun Serve() ->
        {{ok, Socket}} = gen_tcp:accept(Listener),
        catch gen_tcp:send(Socket, [lists:map(Line, rabbit_amqqueue:list()), "end\n"]),
        gen_tcp:close(Socket),
        Serve()
    end,
    Serve()
end)."#
    );
    variables.insert("AFTERMATH_QUEUE_COUNTS".to_string(), program);
    let added =
        format!(r#" -rabbit server_properties [{{queue_counts_port,"{PORT}"}}] -eval {EVALUATE}"#);
    variables.entry(ARGUMENTS.to_string()).or_default().push_str(&added);
}
