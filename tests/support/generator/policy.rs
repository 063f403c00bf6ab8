//! Random replication policies. A property lists those for which it holds.

use super::context::FOREVER;
use super::part::{Part, all, array, computed, fields, instead, maybe, number, one_of, set, table};
use super::{Clock, Context, Feature};

/// Draws the settings of a namespace that choose its policy.
pub type Policy = fn(&Context) -> Part;

/// Policies with more options are listed twice.
pub const ALL: &[Policy] = &[
    multi_primary,
    stores,
    quorum,
    quorum,
    primary_backup,
    primary_backup,
    consensus,
    consensus,
    gossip,
];

/// Only the first replica.
pub fn single(context: &Context) -> Part {
    all([
        set("replicas", context.replicas[..1].to_vec()),
        fields("replication.single = {}"),
    ])
}

/// One copy of each key, at any of the replicas.
pub fn single_per_key(_: &Context) -> Part {
    fields("replication.single.per_key = true")
}

/// A quorum with any R and W.
pub fn quorum(context: &Context) -> Part {
    let n = context.replicas.len();
    let of_all = all([set("r", number(1..=n)), set("w", number(1..=n))]);
    let of_some = one_of([fewer_copies(n), scoped(context)]);
    let percent = context.percent(Feature::PartialQuorums);
    quorum_of(context, instead(percent, of_some, of_all))
}

fn fewer_copies(replicas: usize) -> Part {
    computed((1..=replicas, 1..=replicas, 1..=replicas), |(n, r, w)| {
        format!("n = {}, r = {r}, w = {w}", n.max(r).max(w))
    })
}

/// R and W within regions. By default, each location is a region.
fn scoped(context: &Context) -> Part {
    let mut layouts = vec![fields("r = 1, w = 1")];
    for split in 1..context.replicas.len() {
        let (near, far) = context.replicas.split_at(split);
        let smallest = near.len().min(far.len());
        let regions = array([near.to_vec().into(), far.to_vec().into()]);
        layouts.push(all([
            set("r", number(1..=smallest)),
            set("w", number(1..=smallest)),
            maybe(100, set("regions", regions)),
        ]));
    }

    all([
        one_of(layouts),
        set("scope", one_of(["all", "local", "each"])),
    ])
}

/// A quorum with R + W > N.
pub fn strict_quorum(context: &Context) -> Part {
    let n = context.replicas.len();
    let sizes = computed((1..=n, 1..=n), move |(r, w)| {
        format!("r = {}, w = {w}", r.max(n + 1 - w))
    });
    quorum_of(context, sizes)
}

/// A quorum with R + W = N + 1, and at least this W.
pub fn minimal_quorum(context: &Context, least_w: usize) -> Part {
    let n = context.replicas.len();
    let sizes = computed(least_w..=n, move |w| format!("r = {}, w = {w}", n + 1 - w));
    quorum_of(context, sizes)
}

/// A quorum whose R and W are majorities of at least two replicas, with blocking read repair.
pub fn atomic_quorum(context: &Context) -> Part {
    let n = context.replicas.len();
    let majority = n / 2 + 1..=n;
    let sizes = computed(
        (majority.clone(), majority, 1..=n),
        move |(r, w, copies)| {
            let copies = copies.max(r.max(w) + 1).min(n);
            format!("n = {copies}, r = {r}, w = {w}")
        },
    );
    quorum_of(context, sizes).overridden_by(set("replication.quorum.read_repair", "blocking"))
}

/// A quorum of at least two replicas with anti-entropy.
pub fn quorum_with_anti_entropy(context: &Context) -> Part {
    let w = number(1..=context.replicas.len());
    let anti_entropy = set("anti_entropy", contacts(context));
    set(
        "replication.quorum",
        all([set("r", 1), set("w", w), anti_entropy]),
    )
}

/// A quorum with these `sizes` and any options that the property allows.
pub fn quorum_of(context: &Context, sizes: Part) -> Part {
    let coordinator = one_of(["nearest".into(), "local".into(), set("at", context.city())]);
    let some_replicas = all([
        set("reads_to", one_of(["nearest", "random"])),
        context.feature(Feature::HedgedQuorums, set("hedge", hedge_delay(context))),
    ]);
    let reads_to = instead(75, some_replicas, set("reads_to", "all"));
    let read_repair = one_of([
        "none",
        "asynchronous",
        "asynchronous",
        "blocking",
        "blocking",
    ]);
    let anti_entropy = set("anti_entropy", contacts(context));

    let settings = all([
        sizes,
        maybe(80, set("coordinator", coordinator)),
        maybe(80, reads_to),
        maybe(50, set("writes_to", one_of(["all", "random"]))),
        context.feature(Feature::ReadRepair, set("read_repair", read_repair)),
        context.feature(Feature::Hints, hints(context)),
        context.feature(Feature::AntiEntropy, anti_entropy),
    ]);
    set("replication.quorum", settings)
}

/// When a second request is sent.
pub(super) fn hedge_delay(context: &Context) -> Part {
    one_of([
        context.ticks(&[1, 2, 3]),
        context.ticks(&[0, 4, 10, 20, 30]),
        set("quantile", one_of([0.5, 0.6])),
    ])
}

fn hints(context: &Context) -> Part {
    all([
        set("hints.after", context.ticks(&[1, 4, 10, 15, 30])),
        set("hints.retry", context.ticks(&[2, 10, 40, 50, 200])),
        context.rarity(33, set("hints.window", context.long())),
        context.feature(Feature::SloppyQuorums, set("sloppy", true)),
    ])
}

/// How replicas contact each other, in gossip and anti-entropy.
fn contacts(context: &Context) -> Part {
    let every = match context.clock {
        Clock::Seconds => context.ticks(&[1, 15, 25, 50]),
        Clock::Coarse => context.ticks(&[5, 20, 100]),
    };
    let others = context.replicas.len().max(2) - 1;
    let tombstones = context.ticks(&[0, 4, 10, 30, FOREVER]);
    all([
        set("every", every),
        maybe(80, set("direction", one_of(["push", "pull", "both"]))),
        maybe(80, set("timing", one_of(["spread", "in-step", "poisson"]))),
        maybe(70, set("fan_out", number(1..=others))),
        context.feature(Feature::Tombstones, set("tombstones", tombstones)),
    ])
}

pub fn gossip(context: &Context) -> Part {
    if context.replicas.len() == 1 {
        return single(context);
    }
    set("replication.gossip", contacts(context))
}

pub fn multi_primary(context: &Context) -> Part {
    let replay_lag = context.feature(Feature::ReplicaLags, set("replay_lag", lag(context)));
    table(
        "replication.multi-primary",
        [fan_out(context, &[]), replay_lag],
    )
}

/// How writes reach followers. `trees` are the possible numbers of children in a tree.
fn fan_out(context: &Context, trees: &[u32]) -> Part {
    let lag = maybe(60, set("lag", lag(context)));
    let period = context.ticks(&[3, 10, 25, 35, 60, 200]);

    // Only primary-backup has trees, and only it can pull on a write.
    let on_write = maybe(
        if trees.is_empty() { 0 } else { 30 },
        set("pull_on_write", true),
    );

    let mut kinds = vec![
        all([set("fan_out", "per-key"), lag.clone()]),
        all([set("fan_out", "log"), lag.clone()]),
        all([set("fan_out.pull", period), on_write]),
    ];
    if !trees.is_empty() {
        kinds.push(all([set("fan_out.tree", one_of(trees.to_vec())), lag]));
    }
    context.feature(Feature::FanOuts, one_of(kinds))
}

/// When a primary commits a write.
#[derive(Clone, Copy)]
pub enum Mode {
    Asynchronous,
    SemiSynchronous,
    /// Semi-synchronous, but with all backups.
    AllBackups,
    Synchronous,
    Dynamic,
}

impl Mode {
    fn part(self, context: &Context) -> Part {
        let backups = context.replicas.len() - 1;
        match self {
            Mode::Asynchronous => "asynchronous".into(),
            Mode::Synchronous => "synchronous".into(),
            _ if backups == 0 => "synchronous".into(),
            Mode::SemiSynchronous => set("semi-synchronous", number(1..=backups)),
            Mode::AllBackups => set("semi-synchronous", number(backups..=backups)),
            Mode::Dynamic => set("dynamic", 1),
        }
    }
}

pub const ALL_MODES: &[Mode] = &[
    Mode::Asynchronous,
    Mode::Asynchronous,
    Mode::SemiSynchronous,
    Mode::Synchronous,
    Mode::Dynamic,
];

/// Which replica answers reads.
#[derive(Clone, Copy)]
pub enum ReadFrom {
    /// Or a random one: any replica may answer.
    Nearest,
    Primary,
    Either,
}

pub fn primary_backup(context: &Context) -> Part {
    let usual = primary_backup_with(context, ALL_MODES, ReadFrom::Either);
    let percent = context.percent(Feature::Bounds);
    let percent_lagging = context.percent(Feature::ReplicaLags);
    let usual = instead(percent_lagging, replaying_backups(context), usual);
    instead(percent, bounded_backups(context), usual)
}

fn lag(context: &Context) -> Part {
    instead(25, context.long(), context.delay())
}

/// Lags for all followers, and others for `replica`.
fn replica_lags(context: &Context, replica: &str) -> Part {
    let own = one_of([set("lag", lag(context)), set("replay_lag", lag(context))]);
    all([
        maybe(50, set("lag", lag(context))),
        maybe(70, set("replay_lag", lag(context))),
        maybe(50, set(&format!("per_replica.{replica}"), own)),
    ])
}

/// Backups that apply writes later than they receive them.
fn replaying_backups(context: &Context) -> Part {
    let [primary, .., backup] = &context.replicas[..] else {
        return single(context);
    };
    let waiting = [Mode::SemiSynchronous, Mode::Synchronous, Mode::Dynamic];
    let waits = all([
        set("mode", one_of(waiting.map(|mode| mode.part(context)))),
        set("acknowledge", one_of(["received", "applied", "confirmed"])),
    ]);
    let promote_after = context.ticks(&[3, 10, 30, 50]);

    let settings = all([
        set("primary", *primary),
        set(
            "fan_out",
            one_of(["per-key".into(), "log".into(), set("tree", 1)]),
        ),
        maybe(60, waits),
        replica_lags(context, backup),
        context.feature(Feature::Failover, set("promote_after", promote_after)),
    ]);
    set("replication.primary-backup", settings)
}

pub fn primary_backup_with(context: &Context, modes: &[Mode], read_from: ReadFrom) -> Part {
    let read_from = match read_from {
        ReadFrom::Nearest => one_of(["nearest", "nearest", "random", "random-backup"]),
        ReadFrom::Primary => "primary".into(),
        ReadFrom::Either => one_of([
            "nearest",
            "nearest",
            "primary",
            "primary",
            "random",
            "random-backup",
        ]),
    };

    let settings = all([
        set("primary", context.replica()),
        set("mode", one_of(modes.iter().map(|mode| mode.part(context)))),
        set("read_from", read_from),
        fan_out(context, &[1, 2, 3]),
        context.feature(Feature::Failover, failover(context)),
    ]);
    set("replication.primary-backup", settings)
}

/// What happens when the primary fails.
fn failover(context: &Context) -> Part {
    let promote_after = set("promote_after", context.ticks(&[3, 10, 30, 50]));
    if context.replicas.len() == 1 {
        return promote_after;
    }

    all([
        promote_after,
        maybe(30, set("fence_after", context.ticks(&[0, 10, 40]))),
        maybe(30, set("wipes_backups", true)),
        maybe(10, set("promote_locally", true)),
    ])
}

/// A primary whose backups are behind by a bounded age, number of versions, or both.
pub fn bounded_backups(context: &Context) -> Part {
    if context.replicas.len() == 1 {
        return single(context);
    }
    let bounds = bounds(context, &["nobody", "reader", "writer"]);
    all([
        primary_backup_with(context, &[Mode::Asynchronous], ReadFrom::Nearest),
        set("replication.primary-backup.bounds", bounds),
    ])
}

/// A consensus log whose followers answer reads within bounds.
pub fn bounded_followers(context: &Context) -> Part {
    if context.replicas.len() == 1 {
        return single(context);
    }
    all([
        consensus_with(context, &[Reads::Local]),
        set("replication.consensus.bounds", bounds(context, &["nobody"])),
    ])
}

fn bounds(context: &Context, who_waits: &[&str]) -> Part {
    let versions = set("versions", one_of([1, 2, 5]));
    let age = set("age", context.ticks(&[2, 4, 15, 20, 30]));
    all([
        one_of([versions.clone(), age.clone(), all([versions, age])]),
        set("waits", one_of(who_waits.to_vec())),
    ])
}

/// How a consensus log answers reads.
#[derive(Clone, Copy)]
pub enum Reads {
    Lease,
    Local,
    ReadIndex,
    Log,
    Follower,
    Past,
}

impl Reads {
    fn part(self, context: &Context) -> Part {
        match self {
            Reads::Lease => "lease".into(),
            Reads::Local => one_of(["local", "local", "secondary"]),
            Reads::ReadIndex => "read-index".into(),
            Reads::Log => "log".into(),
            Reads::Follower => "follower".into(),
            Reads::Past => set("past", context.ticks(&[4, 10, 30, 50])),
        }
    }
}

/// The direct execution computes the first two kinds ahead, so they are listed twice.
pub const ALL_READS: &[Reads] = &[
    Reads::Lease,
    Reads::Lease,
    Reads::Local,
    Reads::Local,
    Reads::ReadIndex,
    Reads::Log,
    Reads::Follower,
    Reads::Past,
];

pub fn consensus(context: &Context) -> Part {
    let usual = consensus_with(context, ALL_READS);
    let percent = context.percent(Feature::Bounds) / 2;
    let uncommitted = all([
        consensus_with(context, &[Reads::Local]),
        set("replication.consensus.uncommitted_reads", true),
        context.feature(
            Feature::Failover,
            set(
                "replication.consensus.w",
                one_of([Part::from(1), "majority".into()]),
            ),
        ),
    ]);
    let usual = instead(
        context.percent(Feature::ReplicaLags) / 2,
        uncommitted,
        usual,
    );
    if context.replicas.len() == 1 {
        return usual;
    }

    let lags = replica_lags(context, context.replicas[0]);
    all([
        instead(percent, bounded_followers(context), usual),
        context.feature(Feature::ReplicaLags, set("replication.consensus", lags)),
    ])
}

pub fn consensus_with(context: &Context, reads: &[Reads]) -> Part {
    let election_timeout = match context.clock {
        Clock::Seconds => context.ticks(&[10, 50]),
        Clock::Coarse => context.medium(),
    };
    let settings = all([
        one_of((0..context.replicas.len()).map(|leader| members(context, leader))),
        set("reads", one_of(reads.iter().map(|kind| kind.part(context)))),
        maybe(85, set("election_timeout", election_timeout)),
        maybe(35, set("commit_notice", context.short())),
        maybe(35, set("commit_wait", context.short())),
        context.rarity(20, set("lease", context.medium())),
        context.rarity(50, set("failback", context.medium())),
    ]);
    set("replication.consensus", settings)
}

/// The leader at this position among the replicas, and perhaps a witness or an arbiter, and a
/// learner.
fn members(context: &Context, leader: usize) -> Part {
    let mut others = context.replicas.clone();
    let mut members = vec![set("leader", others.remove(leader))];
    let roles: [&[&str]; 2] = [&["witnesses", "arbiters"], &["learners"]];
    for (roles, member) in roles.into_iter().zip(others) {
        members.push(maybe(
            40,
            one_of(roles.iter().map(|role| set(role, vec![member]))),
        ));
    }
    all(members)
}

/// Central stores.
pub fn stores(context: &Context) -> Part {
    let some = set("k", number(1..=context.replicas.len()));
    let settings = all([
        set("ack", one_of(["first".into(), "all".into(), some])),
        maybe(70, set("read", one_of(["race", "nearest"]))),
        context.feature(Feature::StoreRepairs, set("repair", store_repair(context))),
    ]);
    set("replication.stores", settings)
}

fn store_repair(context: &Context) -> Part {
    let after = set("after", one_of([context.delay(), context.lifetime()]));
    let crawler = set("crawler", context.ticks(&[3, 40, 100, 150]));
    all([
        set("missed", one_of([0.3, 0.4])),
        one_of([after.clone(), crawler.clone(), all([after, crawler])]),
        context.feature(Feature::ReadRepair, set("by_reads", true)),
    ])
}
