//! Reads the changes of a table from a growing file of Debezium's messages.
use std::fs::File;
use std::io::{BufRead, BufReader};

use differential_dataflow::input::InputSession;
use differential_dataflow::Data;
use serde::de::DeserializeOwned;
use serde::Deserialize;

pub type Time = u32;
pub type Key = u32;
/// A short text, which needs no allocation.
pub type Word = arrayvec::ArrayString<16>;

/// A decimal with two places, in hundredths.
#[derive(Deserialize)]
#[serde(try_from = "&str")]
pub struct Cents(pub isize);

/// A date, as the number YYYYMMDD.
#[derive(Deserialize)]
#[serde(try_from = "&str")]
pub struct Date(pub u32);

fn digits(text: &str) -> isize {
    text.bytes().filter(u8::is_ascii_digit).fold(0, |number, digit| number * 10 + isize::from(digit - b'0'))
}

impl TryFrom<&str> for Cents {
    type Error = &'static str;
    fn try_from(text: &str) -> Result<Self, Self::Error> {
        match text.as_bytes() {
            [b'-', .., b'.', _, _] => Ok(Cents(-digits(text))),
            [.., b'.', _, _] => Ok(Cents(digits(text))),
            _ => Err("expected a decimal with two places"),
        }
    }
}

impl TryFrom<&str> for Date {
    type Error = &'static str;
    fn try_from(text: &str) -> Result<Self, Self::Error> {
        match text.as_bytes() {
            [_, _, _, _, b'-', _, _, b'-', _, _] => Ok(Date(digits(text) as u32)),
            _ => Err("expected a date"),
        }
    }
}

#[derive(Deserialize)]
struct Message<Row> {
    before: Option<Row>,
    after: Option<Row>,
}

pub trait Log {
    /// Passes some of the unread messages to the dataflow. Returns whether more may follow.
    fn read_block(&mut self) -> bool;
    fn advance_to(&mut self, time: Time);
}

/// `Row` has the columns that a query reads, and the parser skips all others. `select` filters and projects a row.
pub struct TypedLog<Row, D: Data> {
    pub file: BufReader<File>,
    pub line: String,
    pub select: fn(Row) -> Option<D>,
    pub input: InputSession<Time, D, isize>,
}

impl<Row: DeserializeOwned, D: Data> Log for TypedLog<Row, D> {
    fn read_block(&mut self) -> bool {
        const MESSAGES: usize = 16_384;
        for _ in 0..MESSAGES {
            self.line.clear();
            if self.file.read_line(&mut self.line).expect("the log is readable") == 0 {
                return false;
            }
            let message: Message<Row> = serde_json::from_str(&self.line).expect("a line is a message");
            let (before, after) = (message.before.and_then(self.select), message.after.and_then(self.select));
            if before != after {
                before.into_iter().for_each(|row| self.input.remove(row));
                after.into_iter().for_each(|row| self.input.insert(row));
            }
        }
        true
    }

    fn advance_to(&mut self, time: Time) {
        self.input.advance_to(time);
        self.input.flush();
    }
}
