//! `likewise delete`: deletes, clears or reopens a post, and says what that has done to its likes.

use jiff::Timestamp;
use likewise_api::wording::counted;
use likewise_api::writes::{ClearedAnswer, DeletedAnswer};
use likewise_args::DeleteArgs;
use serde::Deserialize;

use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::output::{note, one_line, print, wants_remarks};

/// The command that undoes a deletion.
const RESTORE: &str = "`likewise restore BACKUP --anew --post POST`";

pub(super) fn run(args: &DeleteArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let path = format!("/v1/posts/{}", encoded(&args.post));
    let mut parameters = super::consistency(&args.consistency);
    if let Some(kind) = &args.kind {
        parameters += &format!("&kind={}", encoded(kind));
    }
    let deletes = !args.likes && !args.reopen;
    let explains = wants_remarks(args.json);
    let likes_before =
        if deletes && !args.json { likes_of_all_kinds(&client, &path) } else { None };
    let began = Timestamp::now();
    let answer = super::delete_or_reopen(&client, &path, &parameters, args.likes, args.reopen)?;
    let (result, remark) = if args.likes {
        let ClearedAnswer { post, removed, .. } = answer.read()?;
        let remark = (removed > 0).then(|| {
            format!("to undo this, run {RESTORE}; with a continuous backup, add --until {began:.3}")
        });
        (format!("{post}: removed {}", counted(removed, "like")), remark)
    } else {
        let DeletedAnswer { post, deleted, changed } = answer.read()?;
        let result = match (deleted, likes_before) {
            (true, Some(likes)) => format!("{post} is deleted, with {}", counted(likes, "like")),
            (true, None) => format!("{post} is deleted"),
            (false, _) => format!("{post} takes likes"),
        };
        let remark = match deleted {
            true => remark_on_deletion(changed, likes_before, began),
            false => remark_on_reopening(changed),
        };
        (result, Some(remark))
    };
    print(one_line(if args.json { answer.to_string() } else { result }))?;
    note(&remark.filter(|_| explains).unwrap_or_default());
    Ok(())
}

/// The count is only for the report, so a failure to read it must not keep the post from being deleted.
fn likes_of_all_kinds(client: &Client, path: &str) -> Option<u64> {
    #[derive(Deserialize)]
    struct Count {
        likes: u64,
    }
    let text = client.once(&format!("{path}?kind=*&consistency=local")).ok()?;
    serde_json::from_str(&text).ok().map(|Count { likes }| likes)
}

fn remark_on_deletion(changed: bool, likes: Option<u64>, at: Timestamp) -> String {
    match likes {
        _ if !changed => "the post was deleted already".to_owned(),
        Some(0) => {
            "warning: the post had no likes; if its id is mistyped, run the same command with --reopen"
                .to_owned()
        }
        _ => format!("the likes were removed at {at:.3}; to undo this, run {RESTORE}"),
    }
}

fn remark_on_reopening(changed: bool) -> String {
    match changed {
        true => format!("the post's earlier likes stay removed; {RESTORE} brings them back"),
        false => "the post was not deleted, so nothing was changed".to_owned(),
    }
}
