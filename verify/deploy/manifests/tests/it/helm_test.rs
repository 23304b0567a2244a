//! `helm test`: the arguments of its containers are valid, and they send requests to each node.

use clap::FromArgMatches;
use likewise::args::{self, Args, command};
use likewise_args::Command;
use likewise_args::reads::CountArgs;
use serde_json::Value;

use super::pods::containers;
use super::rendering::{Rendering, list, name, renderings, text};

/// Parses the command line of a container.
pub(crate) fn parse(container: &Value) -> Command {
    let arguments = ["likewise"].into_iter().chain(list(&container["args"]).map(text));
    let matches = command().try_get_matches_from(arguments);
    let matches = matches.unwrap_or_else(|error| panic!("{}: {error}", container["name"]));
    match Args::from_arg_matches(&matches).unwrap().command {
        args::Command::Client(command) => *command,
        _ => panic!("{} runs no client command", container["name"]),
    }
}

/// The URL of each node within the Kubernetes cluster.
fn urls(rendering: &Rendering) -> Vec<String> {
    let (set, nodes) = (name(rendering.the("StatefulSet")), text(&rendering.set()["serviceName"]));
    let tls = rendering.name == "helm-everything";
    let scheme = if tls { "https" } else { "http" };
    let url = |number: u64| format!("{scheme}://{set}-{number}.{nodes}.likes.svc:8080");
    (0..rendering.replicas()).map(url).collect()
}

/// The URL of the node from which a container requests the count, which it expects to be `likes`.
fn count_url(container: &Value, likes: u64) -> String {
    let Command::Count(CountArgs { posts, expect, node, .. }) = parse(container) else {
        panic!("{container} does not request a count")
    };
    assert_eq!((posts, expect), (vec!["helm-test".to_owned()], Some(likes)));
    node.url
}

#[test]
fn helm_test_reads_from_every_node_after_a_like_and_after_the_unlike() {
    let mut tested = 0;
    for rendering in renderings() {
        for pod in rendering.all("Pod") {
            tested += 1;
            let urls = urls(&rendering);
            let main_containers = list(&pod["spec"]["containers"]).count();
            assert_eq!(main_containers, 1, "`helm test --logs` fails with several containers");
            let steps: Vec<&Value> = containers(&pod["spec"]).collect();
            let ([like, reads @ ..], [unlike, reads_after_unlike @ ..]) =
                steps.split_at(steps.len() / 2)
            else {
                panic!("at least two steps are expected")
            };
            let (Command::Like(like), Command::Unlike(unlike)) = (parse(like), parse(unlike))
            else {
                panic!("{}: a like and an unlike must precede the reads", rendering.name)
            };
            assert_eq!((&like.post, &like.user), (&unlike.post, &unlike.user));
            assert_eq!(like.post, "helm-test");
            assert_eq!((&like.node.url, &unlike.node.url), (&urls[0], &urls[urls.len() - 1]));
            let reads: Vec<String> = reads.iter().map(|read| count_url(read, 1)).collect();
            assert_eq!(reads, urls);
            let reads_after_unlike = reads_after_unlike.iter().map(|read| count_url(read, 0));
            assert_eq!(reads_after_unlike.collect::<Vec<_>>(), urls);
            for container in steps {
                assert_eq!(container["image"], rendering.node()["image"]);
            }
            assert_eq!(pod["metadata"]["annotations"]["helm.sh/hook"], "test");
        }
    }
    assert_eq!(tested, 11);
}

#[test]
fn helm_test_sets_only_variables_of_a_client() {
    let command = command();
    let known: Vec<String> = command
        .find_subcommand("count")
        .unwrap()
        .get_arguments()
        .filter_map(|argument| argument.get_env()?.to_str().map(str::to_owned))
        // These have no flag. A token in a flag would be visible in the list of processes.
        .chain(["LIKEWISE_TOKEN".to_owned(), "LIKEWISE_CA_FILE".to_owned()])
        .collect();
    for rendering in renderings() {
        for pod in rendering.all("Pod") {
            for container in list(&pod["spec"]["containers"]) {
                for variable in list(&container["env"]) {
                    let name = text(&variable["name"]);
                    assert!(known.iter().any(|known| known == name), "{name}");
                }
            }
        }
    }
}
