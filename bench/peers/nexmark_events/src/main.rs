//! nexmark_events EVENTS PARTITIONS DIRECTORY
//!
//! Writes the events of the `nexmark` crate as JSON Lines, to persons/, auctions/ and bids/ in the directory. The events
//! of each kind are dealt to its partitions in turn. All settings but the first time are the crate's defaults.
use std::fs::{create_dir_all, File};
use std::io::{BufWriter, Result, Write};
use std::path::Path;

use nexmark::config::NexmarkConfig;
use nexmark::event::Event;
use nexmark::EventGenerator;

/// 2026-03-01T07:50:00Z, in milliseconds.
const FIRST_TIME: u64 = 1_772_351_400_000;

struct Partitions {
    files: Vec<BufWriter<File>>,
    lines: usize,
}

impl Partitions {
    fn create(directory: &Path, count: usize) -> Result<Self> {
        create_dir_all(directory)?;
        let open = |number| File::create(directory.join(format!("part-{number}.jsonl")));
        let files = (0..count).map(|number| Ok(BufWriter::with_capacity(1 << 20, open(number)?)));
        Ok(Self { files: files.collect::<Result<_>>()?, lines: 0 })
    }

    fn append(&mut self, mut line: Vec<u8>) -> Result<()> {
        let turn = self.lines % self.files.len();
        self.lines += 1;
        line.push(b'\n');
        self.files[turn].write_all(&line)
    }

    fn close(self) -> Result<()> {
        self.files.into_iter().try_for_each(|file| file.into_inner()?.sync_all())
    }
}

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().collect();
    let events = arguments[1].parse().expect("EVENTS is a number");
    let count = arguments[2].parse().expect("PARTITIONS is a number");
    let create = |kind| Partitions::create(&Path::new(&arguments[3]).join(kind), count);
    let (mut persons, mut auctions, mut bids) = (create("persons")?, create("auctions")?, create("bids")?);
    for event in EventGenerator::new(NexmarkConfig { base_time: FIRST_TIME, ..Default::default() }).take(events) {
        match event {
            Event::Person(person) => persons.append(serde_json::to_vec(&person)?)?,
            Event::Auction(auction) => auctions.append(serde_json::to_vec(&auction)?)?,
            Event::Bid(bid) => bids.append(serde_json::to_vec(&bid)?)?,
        }
    }
    [persons, auctions, bids].into_iter().try_for_each(Partitions::close)
}
