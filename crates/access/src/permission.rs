//! Permissions: what a token grants, and what a route requires.

use std::collections::BTreeSet;
use std::sync::Arc;

/// A permission of a token. Each includes those before it, except that [`Self::Like`] can't export.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Permission {
    /// Read all likes, and the state of the cluster.
    Read,
    /// Like and unlike as any user: [`Self::Write`] without deleting and exporting.
    Like,
    /// Also clear, delete and open posts and users.
    Write,
    /// Administer the cluster: stop nodes, remove members, back up and restore.
    Admin,
}

/// The permission that a route requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequiredPermission {
    /// None: the route is for monitoring, documents the API, or creates a visitor.
    Public,
    /// [`Permission::Read`], or any visitor: what the visitors of a page may see of its posts. The handler must state
    /// its [`Disclosure`](crate::visitors::Disclosure).
    ReadPosts,
    /// [`Permission::Read`], or a JWT of the user whom it is about. The handler must check the user with
    /// [`Caller::may_read_user`].
    ReadAsUser,
    /// [`Permission::Read`]. No JWT grants it: it is about all posts, all users or the cluster.
    Read,
    /// As [`Self::Read`], but [`Permission::Like`] does not grant it: one request returns all likes.
    Export,
    /// [`Permission::Like`], or a JWT of the user whose like it is. The handler must check the
    /// user with [`Caller::may_like_as`].
    WriteAsUser,
    /// [`Permission::Write`], or a JWT of the user whose likes are cleared. The handler must check the
    /// user with [`Caller::may_like_as`].
    ClearAsUser,
    /// [`Permission::Write`]. No JWT grants it: it is about the likes of all users.
    Write,
    /// [`Permission::Admin`].
    Admin,
}

/// The sender of a request, identified by its token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Caller {
    /// A client with a token from the tokens file.
    Token {
        /// The permission of the token.
        permission: Permission,
        /// The name of the token in the file.
        name: String,
    },
    /// The user of a JWT.
    User(JwtUser),
    /// A reader whose JWT names posts and no user, on a node with `--jwt-posts`. A guest reads only counts.
    Guest(Arc<ClaimedPosts>),
    /// The user of an [anonymous](crate::anonymous) token, who has the permissions of a JWT.
    Anonymous(String),
    /// A client without a token, on a node with `--public`.
    Public,
}

/// What a JWT says about its user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JwtUser {
    /// The id of the user.
    pub id: String,
    /// The posts that the site allows this user. `None` on a node without `--jwt-posts`.
    pub posts: Option<Arc<ClaimedPosts>>,
}

/// The posts that a site has put into a JWT.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct ClaimedPosts {
    /// The claim `posts`. A user may like these posts, and list their likers.
    pub(crate) open: BTreeSet<String>,
    /// The claim `counts`. The JWT shows only the counts of these posts.
    pub(crate) closed: BTreeSet<String>,
}

impl From<&str> for JwtUser {
    /// A user who is not limited to some posts.
    fn from(id: &str) -> Self {
        Self { id: id.to_owned(), posts: None }
    }
}

impl Permission {
    /// All permissions, the weakest first.
    pub const ALL: [Self; 4] = [Self::Read, Self::Like, Self::Write, Self::Admin];

    /// The name in files and on the command line.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Like => "like",
            Self::Write => "write",
            Self::Admin => "admin",
        }
    }

    /// Finds a permission by its name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|permission| permission.as_str() == name)
    }
}

impl RequiredPermission {
    /// The weakest permission that allows everything that the route does.
    pub const fn permission(self) -> Option<Permission> {
        match self {
            Self::Public => None,
            Self::ReadPosts | Self::ReadAsUser | Self::Read | Self::Export => {
                Some(Permission::Read)
            }
            Self::WriteAsUser => Some(Permission::Like),
            Self::ClearAsUser | Self::Write => Some(Permission::Write),
            Self::Admin => Some(Permission::Admin),
        }
    }
}

impl Caller {
    /// Whether the caller may use a route with this requirement.
    pub fn has(&self, required: RequiredPermission) -> bool {
        use RequiredPermission::{
            Admin, ClearAsUser, Export, Public, Read, ReadAsUser, ReadPosts, Write, WriteAsUser,
        };
        match (self, required) {
            (_, Public) => true,
            (Self::Token { permission: Permission::Like, .. }, Export) => false,
            (Self::Token { permission, .. }, required) => {
                Some(*permission) >= required.permission()
            }
            (_, ReadPosts) => true,
            (_, ReadAsUser | WriteAsUser | ClearAsUser) => self.user().is_some(),
            (_, Read | Export | Write | Admin) => false,
        }
    }

    /// The user that the token belongs to, if any.
    pub fn user(&self) -> Option<&str> {
        match self {
            Self::User(JwtUser { id, .. }) | Self::Anonymous(id) => Some(id),
            Self::Token { .. } | Self::Guest(_) | Self::Public => None,
        }
    }

    /// The posts to which the caller's JWT is limited, if it has such a JWT.
    pub(crate) fn claimed_posts(&self) -> Option<&ClaimedPosts> {
        match self {
            Self::User(user) => user.posts.as_deref(),
            Self::Guest(posts) => Some(posts),
            Self::Token { .. } | Self::Anonymous(_) | Self::Public => None,
        }
    }

    /// Whether the caller has no token from the tokens file.
    pub const fn is_visitor(&self) -> bool {
        !matches!(self, Self::Token { .. })
    }

    /// The name of the caller in logs. Never the id of a user, because a log would keep it after the user is erased.
    pub fn log_name(&self) -> &str {
        match self {
            Self::Token { name, .. } if name.is_empty() => "(unnamed)",
            Self::Token { name, .. } => name,
            Self::User(_) => "(JWT)",
            Self::Guest(_) => "(guest)",
            Self::Anonymous(_) => "(anonymous)",
            Self::Public => "(none)",
        }
    }

    /// Whether the caller may see what this user likes.
    pub fn may_read_user(&self, user: &str) -> bool {
        match self {
            Self::Token { .. } => true,
            _ => self.user() == Some(user),
        }
    }

    /// Whether the caller may write likes of this user.
    pub fn may_like_as(&self, user: &str) -> bool {
        match self {
            Self::Token { permission, .. } => *permission >= Permission::Like,
            _ => self.user() == Some(user),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_caller_is_denied_exactly_what_it_lacks() {
        use RequiredPermission::{
            Admin, ClearAsUser, Export, Public, Read, ReadAsUser, ReadPosts, Write, WriteAsUser,
        };
        let all =
            [Public, ReadPosts, ReadAsUser, Read, Export, WriteAsUser, ClearAsUser, Write, Admin];
        let token = |permission| Caller::Token { permission, name: String::new() };
        for (caller, expected) in [
            (token(Permission::Read), &[WriteAsUser, ClearAsUser, Write, Admin][..]),
            (token(Permission::Like), &[Export, ClearAsUser, Write, Admin]),
            (token(Permission::Write), &[Admin]),
            (token(Permission::Admin), &[]),
            (Caller::User("ann".into()), &[Read, Export, Write, Admin]),
            (Caller::Anonymous("anon:a".to_owned()), &[Read, Export, Write, Admin]),
            (Caller::Guest(Arc::default()), &all[2..]),
            (Caller::Public, &all[2..]),
        ] {
            let denied: Vec<_> =
                all.into_iter().filter(|&required| !caller.has(required)).collect();
            assert_eq!(denied, expected, "{caller:?}");
        }
    }

    #[test]
    fn logs_name_tokens_but_no_users() {
        let token = |name: &str| Caller::Token { permission: Permission::Like, name: name.into() };
        assert_eq!(token("web").log_name(), "web");
        assert_eq!(token("").log_name(), "(unnamed)");
        assert_eq!(Caller::User("ann".into()).log_name(), "(JWT)");
    }

    #[test]
    fn users_read_and_write_their_own_likes_and_readers_write_none() {
        let user = Caller::User("ann".into());
        assert!(user.may_read_user("ann") && !user.may_read_user("bob"));
        assert!(user.may_like_as("ann") && !user.may_like_as("bob") && !user.may_like_as("Ann"));
        let token = |permission| Caller::Token { permission, name: String::new() };
        assert!(token(Permission::Read).may_read_user("ann"));
        assert!(
            !token(Permission::Read).may_like_as("ann")
                && token(Permission::Like).may_like_as("ann")
        );
    }

    #[test]
    fn permissions_are_found_by_name() {
        for permission in Permission::ALL {
            assert_eq!(Permission::from_name(permission.as_str()), Some(permission));
        }
        assert_eq!(Permission::from_name("Read"), None);
    }
}
