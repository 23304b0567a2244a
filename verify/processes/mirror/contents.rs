//! The likes and the counts in an export or in the tables, for comparison.

use std::collections::BTreeMap;
use std::fmt::Debug;

use likewise_harness::client::fetch;
use likewise_harness::postgres::Postgres;
use likewise_harness::wait::check;
use serde_json::Value;

/// Sorted rows. Versions are left out, because an export renumbers those after a deletion.
pub(crate) struct Contents {
    /// Post, kind, user and time.
    pub(crate) likes: Vec<[String; 4]>,
    /// Post, kind and count.
    pub(crate) counts: Vec<[String; 3]>,
}

impl Contents {
    pub(crate) fn of_export(url: &str) -> Result<Self, String> {
        let (status, lines) = fetch(&format!("{url}/v1/export"))?;
        check(status == 200, || lines.clone())?;
        let lines = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let mut likes = Vec::from_iter(lines.filter(|line| line["liked"] == true).map(|line| {
            let text = |name: &str, absent: &str| line[name].as_str().unwrap_or(absent).to_owned();
            [text("post", ""), text("kind", "like"), text("user", ""), text("at", "")]
        }));
        likes.sort();
        let mut counts = BTreeMap::<_, u64>::new();
        for [post, kind, ..] in &likes {
            *counts.entry((post.clone(), kind.clone())).or_default() += 1;
        }
        let counts =
            counts.into_iter().map(|((post, kind), likes)| [post, kind, likes.to_string()]);
        Ok(Self { counts: counts.collect(), likes })
    }

    /// Reads the tables, whose names are `pattern` with `likes` and `counts` in place of `{}`.
    pub(crate) fn of_tables(
        postgres: &Postgres,
        database: &str,
        pattern: &str,
    ) -> Result<Self, String> {
        let select = |columns: &str, table: &str| {
            let table = pattern.replace("{}", table);
            postgres
                .try_query(database, &format!("SELECT json_build_array({columns}) FROM {table}"))
        };
        let time =
            r#"coalesce(to_char(liked_at AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"'), '')"#;
        Ok(Self {
            likes: parse(&select(&format!("post, kind, user_id, {time}"), "likes")?),
            counts: parse(&select("post, kind, likes::text", "counts")?),
        })
    }

    /// Fails with the first difference.
    pub(crate) fn compare(&self, expected: &Self) -> Result<(), String> {
        compare("likes", &self.likes, &expected.likes)?;
        compare("counts", &self.counts, &expected.counts)
    }
}

fn parse<const N: usize>(rows: &[String]) -> Vec<[String; N]> {
    let mut rows = Vec::from_iter(rows.iter().map(|row| {
        let texts: Vec<String> = serde_json::from_str(row).unwrap();
        <[String; N]>::try_from(texts).unwrap().map(decoded)
    }));
    rows.sort();
    rows
}

/// The id that a stored text stands for, by the rule in the manual.
fn decoded(text: String) -> String {
    let Some(digits) = text.strip_prefix("likewise-hex:") else { return text };
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    String::from_utf8((0..digits.len()).step_by(2).map(byte).collect()).unwrap()
}

fn compare<T: PartialEq + Debug>(what: &str, found: &[T], expected: &[T]) -> Result<(), String> {
    check(found == expected, || {
        let same = found.iter().zip(expected).take_while(|(a, b)| a == b).count();
        let (first, wanted) = (found.get(same), expected.get(same));
        format!("{} {what} instead of {}; {first:?} for {wanted:?}", found.len(), expected.len())
    })
}
