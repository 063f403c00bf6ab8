//! Predicts the sampling weights that operations will carry under a sampling plan.

use edgelag_model::case::{SamplingPlan, TypicalWeights, WeightMeans};

use super::access_rates::ItemTraffic;

/// Running sums over the full, unsampled traffic, used to compute mean weights.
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

    /// Returns the mean weights, or `None` if there is no traffic.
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

/// Estimates each namespace's read, write, and time weights.
///
/// The estimates run high, because other clients may raise a key's sampling rate, and reads that
/// trigger a fetch are never thinned.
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

                    // Rare-write oversampling gives a key one window with a write and one without.
                    // The write-free window carries nearly the weight of both.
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
        // Fall back to the read weights, since values can change without client writes (by
        // expiring, for example).
        writes: writes.means().or(reads.means()).unwrap_or(WeightMeans::ONE),
        time: time.means().unwrap_or(WeightMeans::ONE),
    };
    reads
        .into_iter()
        .zip(writes)
        .map(namespace_weights)
        .collect()
}
