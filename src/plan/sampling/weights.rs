//! The weights that the operations of a planned sample can be expected to have.

use edgelag_model::case::{SamplingPlan, TypicalWeights, WeightMeans};

use super::access_rates::ItemTraffic;

/// Sums over the true traffic, each part of which has one weight.
#[derive(Clone, Copy, Default)]
struct TrafficSums {
    total: f64,
    simulated: f64,
    weighted_total: f64,
}

impl TrafficSums {
    fn add(&mut self, amount: f64, weight: f64) {
        self.total += amount;
        self.simulated += amount / weight;
        self.weighted_total += amount * weight;
    }

    /// `None` without traffic.
    fn means(self) -> Option<WeightMeans> {
        if self.simulated > 0.0 {
            Some(WeightMeans {
                arithmetic: self.total / self.simulated,
                typical: self.weighted_total / self.total,
            })
        } else {
            None
        }
    }
}

/// The weights of each namespace. They err on the high side: a key may be drawn more densely for
/// other clients, and a read that starts a fetch is not thinned.
pub(super) fn typical_weights(traffic: &ItemTraffic, sample: &SamplingPlan) -> Vec<TypicalWeights> {
    let mut reads = vec![TrafficSums::default(); sample.namespaces.len()];
    let mut writes = reads.clone();
    for (group, strata) in traffic.groups.iter().zip(&sample.items) {
        for ranking in &strata.rankings {
            for band in &ranking.bands {
                let items = f64::from(band.ranks.end - band.ranks.start);
                let width = items / f64::from(band.strata_count());
                let middle = u32::midpoint(band.ranks.start, band.ranks.end - 1);

                for (index, rates) in group.source_rates_at(ranking.shuffled_by, middle) {
                    let sampled = &sample.namespaces[index];
                    let reads_per_key = rates.thinnable_reads / f64::from(sampled.keys_per_item);
                    let thinning = (reads_per_key / sampled.thinned_read_rate)
                        .floor()
                        .clamp(1.0, f64::from(sampled.max_thinning));

                    // The quiet window of a split key counts for nearly both.
                    let rare = sample.rare_writes;
                    let split =
                        rare.map_or(0.0, |plan| plan.split_probability(rates.writes, width));
                    let boost = rare.map_or(1.0, |plan| plan.boost(rates.writes, width));
                    let read_weight = width * (1.0 + split);

                    reads[index].add(items * rates.thinnable_reads, read_weight * thinning);
                    reads[index].add(items * rates.other_reads, read_weight);
                    writes[index].add(items * rates.writes, width / boost);
                }
            }
        }
    }

    let mut time = TrafficSums::default();
    for period in &sample.periods {
        let length = period.times.end.since(period.times.start);
        time.add(length.as_secs_f64(), period.weight as f64);
    }

    let namespace_weights = |(reads, writes): (TrafficSums, TrafficSums)| TypicalWeights {
        reads: reads.means().unwrap_or(WeightMeans::ONE),
        // Values can change without clients that write, for example when they expire.
        writes: writes.means().or(reads.means()).unwrap_or(WeightMeans::ONE),
        time: time.means().unwrap_or(WeightMeans::ONE),
    };
    reads
        .into_iter()
        .zip(writes)
        .map(namespace_weights)
        .collect()
}
