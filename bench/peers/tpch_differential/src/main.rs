//! tpch_differential QUERY DIRECTORY
//!
//! Maintains one query of TPC-H on differential dataflow, with one worker, for bench/views/tpch_views.py. The directory has a
//! file of Debezium's messages for each table. Each line of standard input is a command, which gets one line as its answer:
//!
//!   read   applies what has been appended to the files, as one timestamp, and answers when the view is up to date
//!   rows   answers with the rows of the view, as a JSON array of arrays
//!
//! The program neither logs nor serves, and it keeps no tables: it takes the old row of a change from the message.
mod dataflow;
mod queries;
mod tables;

use dataflow::Dataflow;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [query, directory] = <[String; 2]>::try_from(arguments).expect("usage: tpch_differential QUERY DIRECTORY");
    timely::execute_directly(move |worker| {
        let probe = timely::dataflow::ProbeHandle::new();
        let (mut logs, view) = worker.dataflow(|scope| {
            let mut dataflow = Dataflow { scope, directory: directory.into(), logs: Vec::new(), probe: probe.clone() };
            let view = queries::build(&query, &mut dataflow);
            (dataflow.logs, view)
        });
        let mut time = 0;
        for command in std::io::stdin().lines() {
            match command.expect("standard input is text").as_str() {
                "read" => {
                    time += 1;
                    for log in &mut logs {
                        while log.read_block() {
                            worker.step();
                        }
                        log.advance_to(time);
                    }
                    worker.step_while(|| probe.less_than(&time));
                    println!("{time}");
                }
                "rows" => println!("{}", serde_json::Value::from(view())),
                other => panic!("unknown command {other}"),
            }
        }
    });
}
