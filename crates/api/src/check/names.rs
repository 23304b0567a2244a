//! The questions, and the names of their findings. Scripts and alerts use these names, so a finding keeps its name.

/// A question of the check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[expect(missing_docs, reason = "`Question::text` explains the variants")]
pub enum Question {
    Nodes,
    Clicks,
    Failover,
    Access,
    Backup,
    Room,
}

impl Question {
    /// The stable name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Nodes => "nodes",
            Self::Clicks => "clicks",
            Self::Failover => "failover",
            Self::Access => "access",
            Self::Backup => "backup",
            Self::Room => "room",
        }
    }

    /// The question for people.
    #[must_use]
    pub const fn text(self) -> &'static str {
        match self {
            Self::Nodes => "Are all nodes healthy?",
            Self::Clicks => "Are acknowledged clicks safe?",
            Self::Failover => "Does the service survive a node failure?",
            Self::Access => "Who has access?",
            Self::Backup => "Is there a backup?",
            Self::Room => "Is there enough memory and disk space?",
        }
    }
}

macro_rules! names {
    ($($question:ident { $($variant:ident $name:literal,)+ })+) => {
        /// The name of a finding.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Name {
            $($(#[doc = $name] $variant,)+)+
        }

        impl Name {
            /// All names.
            pub const ALL: &[Self] = &[$($(Self::$variant,)+)+];

            /// The name as operators see it.
            #[must_use]
            pub const fn as_str(self) -> &'static str {
                match self {
                    $($(Self::$variant => $name,)+)+
                }
            }

            /// The question that the finding answers.
            #[must_use]
            pub const fn question(self) -> Question {
                match self {
                    $($(Self::$variant)|+ => Question::$question,)+
                }
            }
        }
    };
}

names! {
    Nodes {
        NodeDown "node-down",
        NodesMissing "nodes-missing",
        ShardLost "shard-lost",
        JoinUnanswered "join-unanswered",
        NotCurrent "not-current",
        NotWritable "not-writable",
        SameName "same-name",
        MixedReleases "mixed-releases",
        ClocksDiffer "clocks-differ",
    }
    Clicks {
        OneCopy "one-copy",
        CopiesDiffer "copies-differ",
        VotersDiffer "voters-differ",
        MoveInProgress "move-in-progress",
        NoSyncs "no-syncs",
        InMemory "in-memory",
        FolderNotLasting "folder-not-lasting",
        FilesMissing "files-missing",
    }
    Failover {
        OneZone "one-zone",
        NoSpareZone "no-spare-zone",
        ZoneMissing "zone-missing",
        NoSpareVoter "no-spare-voter",
        NoExpectNodes "no-expect-nodes",
    }
    Access {
        OpenNode "open-node",
        GuestsUnlimited "guests-unlimited",
        NoClusterKey "no-cluster-key",
        TokensDiffer "tokens-differ",
        JwtKeysDiffer "jwt-keys-differ",
        ClusterKeysDiffer "cluster-keys-differ",
        AnonymousSecretsDiffer "anonymous-secrets-differ",
        PrivateKindsDiffer "private-kinds-differ",
        SettingsDiffer "settings-differ",
        FileNotLoaded "file-not-loaded",
        CertificateEnds "certificate-ends",
    }
    Backup {
        NoBackup "no-backup",
        BackupStopped "backup-stopped",
    }
    Room {
        MemoryLow "memory-low",
        MemoryMaxTooHigh "memory-max-too-high",
        DiskLow "disk-low",
    }
}
