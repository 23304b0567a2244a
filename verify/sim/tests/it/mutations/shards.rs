//! Mistakes in shards.

use super::Mistake;

pub(super) const MISTAKES: &[Mistake] = &[
    Mistake {
        name: "a write without a version is sent again",
        seed: 10,
        found_by: &["no write is done twice"],
        file: "crates/replica/src/forwarding.rs",
        right: "is_repeatable: writes.are_repeatable()",
        wrong: r#"is_repeatable: writes.are_repeatable()
            || crate::mistake("a write without a version is sent again")"#,
    },
    Mistake {
        name: "a node catches up with another shard",
        seed: 26,
        found_by: &["a node catches up with its shard"],
        file: "crates/replica/src/repair/responder.rs",
        right: "self.is_bootstrapped() && self.view(link).scope == Scope::Everything",
        wrong: r#"self.is_bootstrapped()
            && (self.view(link).scope == Scope::Everything
                || crate::mistake("a node catches up with another shard"))"#,
    },
    Mistake {
        name: "the holder of a post depends on who is alive",
        seed: 10,
        found_by: &["a node holds only posts of its shard"],
        file: "crates/replica/src/forwarding/asking.rs",
        right: "route.shard == shard",
        wrong: r#"route.shard == shard
            || crate::mistake("the holder of a post depends on who is alive")"#,
    },
    Mistake {
        name: "a node asks another one each time",
        seed: 10,
        found_by: &["no count goes back while links live"],
        file: "crates/replica/src/forwarding/asking.rs",
        right: "let chosen = self.chosen.get(&shard).copied();",
        wrong: r#"let keeps = !crate::mistake("a node asks another one each time");
        let chosen = self.chosen.get(&shard).copied().filter(|_| keeps);"#,
    },
    Mistake {
        name: "a node asks another one each time",
        seed: 10,
        found_by: &[],
        file: "crates/replica/src/forwarding/asking.rs",
        right: "salted(it.node.0, self.me.0)",
        wrong: r#"{
            let is_new = crate::mistake("a node asks another one each time");
            salted(it.node.0, self.me.0 ^ if is_new { self.asked } else { 0 })
        }"#,
    },
    Mistake {
        name: "the floor of a user stays in one shard",
        seed: 417,
        found_by: &["no like after a deletion is lost", "no acknowledged deletion is lost"],
        file: "crates/replica/src/write/division.rs",
        right: "shards.all().for_each(|shard| push(shard, number, write));",
        wrong: r#"let is_one = crate::mistake("the floor of a user stays in one shard");
                let raised = shards.all().take(if is_one { 1 } else { usize::MAX });
                raised.for_each(|shard| push(shard, number, write));"#,
    },
    Mistake {
        name: "the floors of a user differ between shards",
        seed: 551,
        found_by: &["no like after a deletion is lost"],
        file: "crates/replica/src/write/division.rs",
        right: "highest.filter(|_| lengths.any(|length| Some(length) != first))",
        wrong: r#"highest.filter(|_| {
                lengths.any(|length| Some(length) != first)
                    && !crate::mistake("the floors of a user differ between shards")
            })"#,
    },
    Mistake {
        name: "outcomes come back in another order",
        seed: 16,
        found_by: &["an answer has the requested length", "an acknowledged write is durable"],
        file: "crates/replica/src/write/division.rs",
        right: "numbers.iter().zip(part).for_each(",
        wrong: r#"let mut numbers = numbers.clone();
            if crate::mistake("outcomes come back in another order") {
                numbers.reverse();
            }
            numbers.iter().zip(part).for_each("#,
    },
];
