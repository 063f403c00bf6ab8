//! Generates random replication policies. Each property test selects the policies it applies to.

use super::context::FOREVER;
use super::part::{
    SettingsStrategy, all, array, computed, fields, instead, maybe, number, one_of, set, table,
};
use super::{Clock, Context, Feature};

/// A function that builds the strategy for a namespace's replication settings.
pub type PolicyStrategy = fn(&Context) -> SettingsStrategy;

/// The full policy mix. Policies with many options appear twice, so they are picked twice as often.
pub const ALL: &[PolicyStrategy] = &[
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

/// Generates an unreplicated store at the first replica location.
pub fn single(context: &Context) -> SettingsStrategy {
    all([
        set("replicas", context.replicas[..1].to_vec()),
        fields("replication.single = {}"),
    ])
}

/// Generates a sharded store in which each key lives on exactly one replica.
pub fn single_per_key(_: &Context) -> SettingsStrategy {
    fields("replication.single.per_key = true")
}

/// Generates a quorum policy with arbitrary R and W, so read and write quorums may not overlap.
pub fn quorum(context: &Context) -> SettingsStrategy {
    let n = context.replicas.len();
    let full_sizes = all([set("r", number(1..=n)), set("w", number(1..=n))]);
    let partial_sizes = one_of([sizes_with_replication_factor(n), regional_sizes(context)]);
    let percent = context.percent(Feature::PartialQuorums);
    quorum_with(context, instead(percent, partial_sizes, full_sizes))
}

fn sizes_with_replication_factor(replicas: usize) -> SettingsStrategy {
    computed((1..=replicas, 1..=replicas, 1..=replicas), |(n, r, w)| {
        format!("n = {}, r = {r}, w = {w}", n.max(r).max(w))
    })
}

/// Generates a quorum `scope` and region layout, with R and W no larger than the smallest region's
/// replica count. Without `regions`, each location is its own region.
fn regional_sizes(context: &Context) -> SettingsStrategy {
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

/// Generates a quorum policy whose read and write quorums overlap (R + W > N).
pub fn strict_quorum(context: &Context) -> SettingsStrategy {
    let n = context.replicas.len();
    let sizes = computed((1..=n, 1..=n), move |(r, w)| {
        format!("r = {}, w = {w}", r.max(n + 1 - w))
    });
    quorum_with(context, sizes)
}

/// Generates a quorum policy with minimal overlap (R + W = N + 1) and W ≥ `min_w`.
pub fn minimal_quorum(context: &Context, min_w: usize) -> SettingsStrategy {
    let n = context.replicas.len();
    let sizes = computed(min_w..=n, move |w| format!("r = {}, w = {w}", n + 1 - w));
    quorum_with(context, sizes)
}

/// Generates a policy with majority read and write quorums and blocking read repair. Requires at
/// least two replicas.
pub fn atomic_quorum(context: &Context) -> SettingsStrategy {
    let n = context.replicas.len();
    let majority = n / 2 + 1..=n;
    let sizes = computed(
        (majority.clone(), majority, 1..=n),
        move |(r, w, copies)| {
            let copies = copies.max(r.max(w) + 1).min(n);
            format!("n = {copies}, r = {r}, w = {w}")
        },
    );
    quorum_with(context, sizes).overridden_by(set("replication.quorum.read_repair", "blocking"))
}

/// Generates a quorum policy with R = 1 and anti-entropy enabled. Requires at least two replicas.
pub fn quorum_with_anti_entropy(context: &Context) -> SettingsStrategy {
    let w = number(1..=context.replicas.len());
    let anti_entropy = set("anti_entropy", peer_sync(context));
    set(
        "replication.quorum",
        all([set("r", 1), set("w", w), anti_entropy]),
    )
}

/// Generates a quorum policy that takes R and W from `sizes` and adds random options that `context`
/// allows.
pub fn quorum_with(context: &Context, sizes: SettingsStrategy) -> SettingsStrategy {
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
    let anti_entropy = set("anti_entropy", peer_sync(context));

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

/// Generates the delay before a hedged request, as either a fixed duration or a latency quantile.
pub(super) fn hedge_delay(context: &Context) -> SettingsStrategy {
    one_of([
        context.ticks(&[1, 2, 3]),
        context.ticks(&[0, 4, 10, 20, 30]),
        set("quantile", one_of([0.5, 0.6])),
    ])
}

fn hints(context: &Context) -> SettingsStrategy {
    all([
        set("hints.after", context.ticks(&[1, 4, 10, 15, 30])),
        set("hints.retry", context.ticks(&[2, 10, 40, 50, 200])),
        context.rarity(33, set("hints.window", context.long())),
        context.feature(Feature::SloppyQuorums, set("sloppy", true)),
    ])
}

/// Generates the peer sync settings shared by gossip and anti-entropy.
fn peer_sync(context: &Context) -> SettingsStrategy {
    let every = match context.clock {
        Clock::Seconds => context.ticks(&[1, 15, 25, 50]),
        Clock::Coarse => context.ticks(&[5, 20, 100]),
    };
    let peers = context.replicas.len().max(2) - 1;
    let tombstones = context.ticks(&[0, 4, 10, 30, FOREVER]);
    all([
        set("every", every),
        maybe(80, set("direction", one_of(["push", "pull", "both"]))),
        maybe(80, set("timing", one_of(["spread", "in-step", "poisson"]))),
        maybe(70, set("fan_out", number(1..=peers))),
        context.feature(Feature::Tombstones, set("tombstones", tombstones)),
    ])
}

pub fn gossip(context: &Context) -> SettingsStrategy {
    if context.replicas.len() == 1 {
        return single(context);
    }
    set("replication.gossip", peer_sync(context))
}

pub fn multi_primary(context: &Context) -> SettingsStrategy {
    let replay_lag = context.feature(Feature::ReplicaLags, set("replay_lag", lag(context)));
    table(
        "replication.multi-primary",
        [fan_out(context, &[]), replay_lag],
    )
}

/// Generates settings for propagating writes to followers. `branching_factors` lists the possible
/// relay tree widths. Pass an empty slice to exclude tree fan-out.
fn fan_out(context: &Context, branching_factors: &[u32]) -> SettingsStrategy {
    let lag = maybe(60, set("lag", lag(context)));
    let period = context.ticks(&[3, 10, 25, 35, 60, 200]);

    // Only primary-backup supports `pull_on_write`. A nonempty `branching_factors` identifies that
    // policy, since the others pass an empty slice.
    let on_write = maybe(
        if branching_factors.is_empty() { 0 } else { 30 },
        set("pull_on_write", true),
    );

    let mut kinds = vec![
        all([set("fan_out", "per-key"), lag.clone()]),
        all([set("fan_out", "log"), lag.clone()]),
        all([set("fan_out.pull", period), on_write]),
    ];
    if !branching_factors.is_empty() {
        kinds.push(all([
            set("fan_out.tree", one_of(branching_factors.to_vec())),
            lag,
        ]));
    }
    context.feature(Feature::FanOuts, one_of(kinds))
}

/// The primary-backup replication mode, which determines when a write commits.
#[derive(Clone, Copy)]
pub enum Mode {
    Asynchronous,
    SemiSynchronous,
    /// Semi-synchronous replication that waits for every backup.
    AllBackups,
    Synchronous,
    Dynamic,
}

impl Mode {
    fn strategy(self, context: &Context) -> SettingsStrategy {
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

/// The replica that serves reads under primary-backup replication.
#[derive(Clone, Copy)]
pub enum ReadSource {
    /// Reads go to the nearest replica or a random one, so any replica may serve them.
    Nearest,
    Primary,
    Either,
}

pub fn primary_backup(context: &Context) -> SettingsStrategy {
    let base = primary_backup_with(context, ALL_MODES, ReadSource::Either);
    let percent_bounded = context.percent(Feature::Bounds);
    let percent_lagging = context.percent(Feature::ReplicaLags);
    let base = instead(percent_lagging, replaying_backups(context), base);
    instead(percent_bounded, bounded_backups(context), base)
}

fn lag(context: &Context) -> SettingsStrategy {
    instead(25, context.long(), context.delay())
}

/// Generates default follower lags and an optional override for `replica`.
fn replica_lags(context: &Context, replica: &str) -> SettingsStrategy {
    let lag_override = one_of([set("lag", lag(context)), set("replay_lag", lag(context))]);
    all([
        maybe(50, set("lag", lag(context))),
        maybe(70, set("replay_lag", lag(context))),
        maybe(50, set(&format!("per_replica.{replica}"), lag_override)),
    ])
}

/// Generates a primary-backup policy that exercises replay lag, the delay between a backup
/// receiving a write and applying it.
fn replaying_backups(context: &Context) -> SettingsStrategy {
    let [primary, .., backup] = &context.replicas[..] else {
        return single(context);
    };
    let blocking_modes = [Mode::SemiSynchronous, Mode::Synchronous, Mode::Dynamic];
    let commit_settings = all([
        set(
            "mode",
            one_of(blocking_modes.map(|mode| mode.strategy(context))),
        ),
        set("acknowledge", one_of(["received", "applied", "confirmed"])),
    ]);
    let promote_after = context.ticks(&[3, 10, 30, 50]);

    let settings = all([
        set("primary", *primary),
        set(
            "fan_out",
            one_of(["per-key".into(), "log".into(), set("tree", 1)]),
        ),
        maybe(60, commit_settings),
        replica_lags(context, backup),
        context.feature(Feature::Failover, set("promote_after", promote_after)),
    ]);
    set("replication.primary-backup", settings)
}

pub fn primary_backup_with(
    context: &Context,
    modes: &[Mode],
    read_from: ReadSource,
) -> SettingsStrategy {
    let read_from = match read_from {
        ReadSource::Nearest => one_of(["nearest", "nearest", "random", "random-backup"]),
        ReadSource::Primary => "primary".into(),
        ReadSource::Either => one_of([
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
        set(
            "mode",
            one_of(modes.iter().map(|mode| mode.strategy(context))),
        ),
        set("read_from", read_from),
        fan_out(context, &[1, 2, 3]),
        context.feature(Feature::Failover, failover(context)),
    ]);
    set("replication.primary-backup", settings)
}

/// Generates the promotion and fencing settings for primary failover.
fn failover(context: &Context) -> SettingsStrategy {
    let promote_after = set("promote_after", context.ticks(&[3, 10, 30, 50]));
    if context.replicas.len() == 1 {
        return promote_after;
    }

    all([
        promote_after,
        maybe(30, set("fence_after", context.ticks(&[0, 10, 40]))),
        maybe(20, set("drop_backup_after", context.ticks(&[0, 10, 40]))),
        maybe(30, set("wipes_backups", true)),
        maybe(10, set("promote_locally", true)),
    ])
}

/// Generates a primary-backup policy with bounded staleness, limiting backup lag by age, version
/// count, or both.
pub fn bounded_backups(context: &Context) -> SettingsStrategy {
    if context.replicas.len() == 1 {
        return single(context);
    }
    let bounds = bounds(context, &["nobody", "reader"]);
    all([
        primary_backup_with(context, &[Mode::Asynchronous], ReadSource::Nearest),
        set("replication.primary-backup.bounds", bounds),
    ])
}

/// Generates a consensus policy with bounded-staleness follower reads.
pub fn bounded_followers(context: &Context) -> SettingsStrategy {
    if context.replicas.len() == 1 {
        return single(context);
    }
    all([
        consensus_with(context, &[Reads::Local]),
        set("replication.consensus.bounds", bounds(context, &["nobody"])),
    ])
}

fn bounds(context: &Context, waiters: &[&str]) -> SettingsStrategy {
    let versions = set("versions", one_of([1, 2, 5]));
    let age = set("age", context.ticks(&[2, 4, 15, 20, 30]));
    all([
        one_of([versions.clone(), age.clone(), all([versions, age])]),
        set("waits", one_of(waiters.to_vec())),
    ])
}

/// The read mode for a consensus policy.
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
    fn strategy(self, context: &Context) -> SettingsStrategy {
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

/// Every consensus read mode. `Lease` and `Local` get double weight because partitioned execution
/// precomputes those reads.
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

pub fn consensus(context: &Context) -> SettingsStrategy {
    let base = consensus_with(context, ALL_READS);
    let percent_bounded = context.percent(Feature::Bounds) / 2;
    let uncommitted = all([
        consensus_with(context, &[Reads::Local]),
        set("replication.consensus.uncommitted_reads", true),
        context.feature(
            Feature::Failover,
            set(
                "replication.consensus.w",
                one_of([SettingsStrategy::from(1), "majority".into()]),
            ),
        ),
    ]);
    let base = instead(context.percent(Feature::ReplicaLags) / 2, uncommitted, base);
    if context.replicas.len() == 1 {
        return base;
    }

    let lags = replica_lags(context, context.replicas[0]);
    all([
        instead(percent_bounded, bounded_followers(context), base),
        context.feature(Feature::ReplicaLags, set("replication.consensus", lags)),
    ])
}

pub fn consensus_with(context: &Context, reads: &[Reads]) -> SettingsStrategy {
    let election_timeout = match context.clock {
        Clock::Seconds => context.ticks(&[10, 50]),
        Clock::Coarse => context.medium(),
    };
    let settings = all([
        one_of((0..context.replicas.len()).map(|leader| members(context, leader))),
        set(
            "reads",
            one_of(reads.iter().map(|kind| kind.strategy(context))),
        ),
        maybe(85, set("election_timeout", election_timeout)),
        maybe(35, set("commit_notice", context.short())),
        maybe(35, set("commit_wait", context.short())),
        context.rarity(20, set("lease", context.medium())),
        context.rarity(50, set("failback", context.medium())),
        maybe(50, set("balance_leaders", true)),
        maybe(15, set("voting_locations", one_of([2, 3]))),
        maybe(15, set("closed_timestamp_lag", context.ticks(&[5, 40]))),
    ]);
    set("replication.consensus", settings)
}

/// Assigns consensus roles, with `leader` as the leader's replica index. One other replica may
/// become a witness or arbiter, and another a learner.
fn members(context: &Context, leader: usize) -> SettingsStrategy {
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

/// Generates a `stores` policy, which keeps the data in a set of central stores.
pub fn stores(context: &Context) -> SettingsStrategy {
    let ack_count = set("k", number(1..=context.replicas.len()));
    let settings = all([
        set("ack", one_of(["first".into(), "all".into(), ack_count])),
        maybe(70, set("read", one_of(["race", "nearest"]))),
        context.feature(Feature::StoreRepairs, set("repair", store_repair(context))),
    ]);
    set("replication.stores", settings)
}

fn store_repair(context: &Context) -> SettingsStrategy {
    let after = set("after", one_of([context.delay(), context.lifetime()]));
    let crawler = set("crawler", context.ticks(&[3, 40, 100, 150]));
    all([
        set("missed", one_of([0.3, 0.4])),
        one_of([after.clone(), crawler.clone(), all([after, crawler])]),
        context.feature(Feature::ReadRepair, set("by_reads", true)),
    ])
}
