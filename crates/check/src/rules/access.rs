//! Who has access?

use std::cmp::Reverse;
use std::collections::BTreeSet;

use likewise_api::check::names::{Name, Question};
use likewise_api::wording::{counted, listed};

use super::{Texts, names};
use crate::facts::Shared;
use crate::report::Report;
use crate::survey::Survey;

/// A certificate with fewer days left is a finding. The usual tools renew a certificate before that.
const CERTIFICATE_DAYS_MIN: i64 = 14;

/// A setting, and what to say if nodes differ in it.
struct Comparison<'a> {
    setting: Shared,
    name: Name,
    what: &'a str,
    harm: &'static str,
    remedy: &'a str,
}

const COMPARISONS: [Comparison<'_>; 5] = [
    Comparison {
        setting: Shared::Tokens,
        name: Name::TokensDiffer,
        what: "their tokens",
        harm: "A new token fails at some nodes, and a revoked token still works at others.",
        remedy: "Copy the right --tokens-file to all nodes. The nodes load the file within seconds.",
    },
    Comparison {
        setting: Shared::JwtKeys,
        name: Name::JwtKeysDiffer,
        what: "their keys or rules for JWTs",
        harm: "Some nodes refuse users whom other nodes accept.",
        remedy: "Give all nodes the same --jwks-file or --jwks-url, and the same settings that begin with --jwt.",
    },
    Comparison {
        setting: Shared::ClusterKeys,
        name: Name::ClusterKeysDiffer,
        what: "the `key` lines of their cluster key",
        harm: "An old key still works at some nodes, and the next change of the key can split the cluster.",
        remedy: "Copy the right --cluster-key-file to all nodes, and restart the nodes one by one.",
    },
    Comparison {
        setting: Shared::AnonymousSecrets,
        name: Name::AnonymousSecretsDiffer,
        what: "their secrets for anonymous visitors",
        harm: "A visitor whose token a node rejects gets a new id.",
        remedy: "Give all nodes the same --anonymous-secret-file. If the data folder of the oldest node has a file \
                 anonymous.key, use a copy of that file, so that the visitors keep their ids.",
    },
    Comparison {
        setting: Shared::PrivateKinds,
        name: Name::PrivateKindsDiffer,
        what: "private-kinds",
        harm: "A node that lacks a kind in this list shows visitors who gave such likes.",
        remedy: "Restart the nodes with the same --private-kinds.",
    },
];

/// The settings that need no texts of their own.
const PLAIN_SETTINGS: [Shared; 5] = [
    Shared::Anonymous,
    Shared::Public,
    Shared::VisitorPrefixes,
    Shared::CorsOrigins,
    Shared::Kinds,
];

pub(crate) fn judge(survey: &Survey, report: &mut Report) {
    // Without any access control and on loopback, the nodes are a first try, or serve only a back end on their machine.
    let is_guarded = survey.facts().any(|(_, facts)| !facts.setup.is_open);
    find_open_ports(survey, is_guarded, report);
    for comparison in &COMPARISONS {
        compare(survey, comparison, report);
    }
    for setting in PLAIN_SETTINGS {
        let comparison = Comparison {
            setting,
            name: Name::SettingsDiffer,
            what: setting.key(),
            harm: "The same request works at one node, and fails at another.",
            remedy: &format!("Restart the nodes with the same --{}.", setting.key()),
        };
        compare(survey, &comparison, report);
    }
    find_outdated_files(survey, report);
    let unlimited = survey.with(|facts| facts.setup.has_unlimited_guests);
    report.find(Name::GuestsUnlimited, &unlimited, |nodes| Texts {
        problem: format!("At {nodes}, a JWT is only for some posts, but an anonymous id is for all."),
        harm: "A user can get around the rules of your site, and like a draft or an invented id as a guest.",
        remedy: "Set --visitor-prefixes to the prefixes of your posts, or remove --anonymous.".to_owned(),
    });
    if is_guarded {
        report.answer(Question::Access, "Only the clients and visitors that your settings allow.");
    } else {
        report.answer(Question::Access, "Any program on the same machine.");
    }
    let text = "What a proxy in front lets through, and when its certificate expires.";
    report.unknown.push((Question::Access, text.to_owned()));
}

fn find_open_ports(survey: &Survey, is_guarded: bool, report: &mut Report) {
    let open =
        survey.with(|facts| facts.setup.is_open && (is_guarded || !facts.setup.ways_in.is_empty()));
    let facts = open.iter().filter_map(|member| member.facts.as_ref());
    let ways_in: BTreeSet<String> = facts.flat_map(|facts| facts.setup.ways_in.clone()).collect();
    let ways = if ways_in.is_empty() {
        String::new()
    } else {
        format!(" ({})", listed(ways_in.into_iter()))
    };
    report.find(Name::OpenNode, &open, |nodes| Texts {
        problem: format!("A client needs no token at {nodes}{ways}."),
        harm: "Anyone who reaches such a node can change and delete all likes, and stop the node.",
        remedy: if is_guarded {
            format!(
                "Restart {nodes} with the --tokens-file and the other settings for access that the other nodes have."
            )
        } else {
            format!(
                "Create a token with `likewise token admin --add-to FILE`, and one for each client. Then restart {nodes} with \
                 --tokens-file FILE."
            )
        },
    });

    let keyless = survey.with(|facts| {
        facts.setup.lacks_cluster_key && (is_guarded || facts.setup.has_exposed_cluster_port)
    });
    report.find(Name::NoClusterKey, &keyless, |nodes| Texts {
        problem: format!("There is no cluster key on {nodes}."),
        harm: "Anyone who reaches the cluster port can join, and read and change all likes.",
        remedy: if survey.open_shards.is_empty() {
            "Create a key with `likewise keygen FILE`. Stop all nodes, and start them with --cluster-key-file FILE.".to_owned()
        } else {
            "The key decides which shard has a post. So start a new cluster with --cluster-key-file, stop all writes, and \
             move the likes there with `likewise backup` and `likewise restore`.".to_owned()
        },
    });
}

/// Finds the nodes that differ from the largest group of equal nodes.
fn compare(survey: &Survey, comparison: &Comparison<'_>, report: &mut Report) {
    let by_digest = survey.grouped_by(|member| member.digest(comparison.setting));
    let mut groups: Vec<_> = by_digest.into_values().collect();
    groups.sort_by_key(|group| (Reverse(group.len()), group[0].name.clone()));
    let Some((largest, others)) = groups.split_first() else { return };
    report.find(comparison.name, &others.concat(), |nodes| Texts {
        problem: format!(
            "The nodes differ in {}: compare {nodes} with {}.",
            comparison.what,
            names(largest)
        ),
        harm: comparison.harm,
        remedy: comparison.remedy.to_owned(),
    });
}

fn find_outdated_files(survey: &Survey, report: &mut Report) {
    let outdated = survey.with(|facts| facts.setup.has_unloaded_file);
    report.find(Name::FileNotLoaded, &outdated, |nodes| Texts {
        problem: format!("{nodes} could not load the newest tokens, keys or certificate."),
        harm: "Clients with a valid token may be refused. If the file or the URL can't be read, a revoked token or key may still work.",
        remedy: format!("Fix the file or the URL that the log of {nodes} names."),
    });

    let by_days = survey.grouped_by(|member| member.facts.as_ref()?.setup.certificate_days);
    for (&days, members) in by_days.range(..CERTIFICATE_DAYS_MIN) {
        let end = match u64::try_from(days) {
            Ok(days) => format!("expires within {}", counted(days + 1, "day")),
            Err(_) => "has expired".to_owned(),
        };
        report.find(Name::CertificateEnds, members, |nodes| Texts {
            problem: format!(
                "The certificate of {nodes}, or an intermediate one in its file, {end}."
            ),
            harm: "Clients refuse to connect to a node whose certificate has expired.",
            remedy: "Replace the --tls-certificate-file and its key. A node loads the new files within seconds.".to_owned(),
        });
    }
}
