//! Makes the output of `pg_dump`, which is written for psql, into plain SQL. Each line keeps its
//! number, so that an error names the right one.

/// The end of the rows of a `COPY`.
const END_OF_ROWS: &str = "\\.";

pub fn as_sql(dump: &str) -> String {
    let mut sql = Vec::new();
    let mut lines = dump.split('\n').peekable();
    while let Some(line) = lines.next() {
        let copied = line.trim_end().strip_prefix("COPY ");
        if let Some(target) = copied.and_then(|rest| rest.strip_suffix(" FROM stdin;")) {
            let mut rows = Vec::new();
            while let Some(row) = lines.next_if(|line| line.trim_end() != END_OF_ROWS) {
                rows.push(values(row.strip_suffix('\r').unwrap_or(row)));
            }
            lines.next();
            sql.push(insert(target, &rows));
        } else if matches!(line.split_once(' '), Some(("\\restrict" | "\\unrestrict", _))) {
            sql.push(String::new());
        } else {
            sql.push(line.to_string());
        }
    }
    sql.join("\n")
}

/// `target` is a table with its columns. Like `COPY`, the statement may fill an identity column.
fn insert(target: &str, rows: &[String]) -> String {
    if rows.is_empty() {
        return "\n".to_string();
    }
    format!("INSERT INTO {target} OVERRIDING SYSTEM VALUE VALUES\n{}\n;", rows.join(",\n"))
}

/// One row. `COPY` has the escapes of an `E'…'` string, and also `\v`.
fn values(row: &str) -> String {
    let literal = |cell: &str| {
        if cell == "\\N" {
            return "NULL".to_string();
        }
        let parts: Vec<String> =
            cell.split("\\\\").map(|part| part.replace("\\v", "\\013")).collect();
        format!("E'{}'", parts.join("\\\\").replace('\'', "''"))
    };
    format!("({})", row.split('\t').map(literal).collect::<Vec<_>>().join(", "))
}
