//! The ends of a query's dataflow, and the ranking that several queries share.
use std::cell::RefCell;
use std::collections::btree_map::{BTreeMap, Entry};
use std::fs::File;
use std::hash::Hash;
use std::io::BufReader;
use std::path::PathBuf;
use std::rc::Rc;

use differential_dataflow::input::Input;
use differential_dataflow::{Data, ExchangeData, Hashable, VecCollection};
use serde::de::DeserializeOwned;
use serde_json::Value;
use timely::dataflow::{ProbeHandle, Scope};

use crate::tables::{Log, Time, TypedLog};

pub type Rows<'scope, D> = VecCollection<'scope, Time, D, isize>;
/// Returns the current rows of a result.
pub type View = Box<dyn Fn() -> Vec<Value>>;

pub struct Dataflow<'scope> {
    pub scope: Scope<'scope, Time>,
    pub directory: PathBuf,
    pub logs: Vec<Box<dyn Log>>,
    pub probe: ProbeHandle<Time>,
}

impl<'scope> Dataflow<'scope> {
    pub fn table<Row: DeserializeOwned + 'static, D: Data>(&mut self, name: &str, select: fn(Row) -> Option<D>) -> Rows<'scope, D> {
        let file = File::open(self.directory.join(name).with_extension("jsonl")).expect("each table has a log");
        let (input, rows) = self.scope.new_collection();
        self.logs.push(Box::new(TypedLog { file: BufReader::with_capacity(1 << 16, file), line: String::new(), select, input }));
        rows
    }

    /// Keeps the result in memory. `print` runs only when the rows are asked for.
    pub fn view<D: Data>(&self, rows: Rows<'scope, D>, print: fn(&D) -> Value) -> View {
        let counts = Rc::new(RefCell::new(BTreeMap::new()));
        let written = Rc::clone(&counts);
        rows.inspect(move |(row, _, weight)| match written.borrow_mut().entry(row.clone()) {
            Entry::Occupied(entry) if *entry.get() == -weight => drop(entry.remove()),
            entry => *entry.or_insert(0) += weight,
        })
        .probe_with(&self.probe);
        Box::new(move || {
            let copies = |count: isize| usize::try_from(count).expect("no row has a negative count");
            counts.borrow().iter().flat_map(|(row, count)| vec![print(row); copies(*count)]).collect()
        })
    }
}

/// The least `limit` of distinct rows. They compete in a tree of buckets, so that a change does not read all of them.
pub fn least<D: ExchangeData + Hash>(rows: Rows<'_, D>, limit: usize) -> Rows<'_, D> {
    let mut ranked = rows.map(|row| (row.hashed(), row));
    for buckets in [256, 16, 1] {
        ranked = ranked
            .map(move |(hash, row)| (hash % buckets, row))
            .reduce(move |_, sorted, kept| kept.extend(sorted.iter().take(limit).map(|(row, count)| ((*row).clone(), *count))));
    }
    ranked.map(|(_, row)| row)
}
