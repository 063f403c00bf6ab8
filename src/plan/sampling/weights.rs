//! The weights that the operations of a planned sample can be expected to have.

use edgelag_model::case::{Sample, TypicalWeights, WeightMeans};

use super::demand::Demands;

/// Sums over the true traffic, each part of which has one weight.
#[derive(Clone, Copy, Default)]
struct TrafficSums {
    all: f64,
    simulated: f64,
    times_weight: f64,
}

impl TrafficSums {
    fn add(&mut self, amount: f64, weight: f64) {
        self.all += amount;
        self.simulated += amount / weight;
        self.times_weight += amount * weight;
    }

    /// `None` without traffic.
    fn means(self) -> Option<WeightMeans> {
        if self.simulated > 0.0 {
            Some(WeightMeans {
                of_simulated: self.all / self.simulated,
                typical: self.times_weight / self.all,
            })
        } else {
            None
        }
    }
}

/// The weights of each namespace. They err on the high side: a key may be drawn more densely for
/// other clients, and a read that starts a fetch is not thinned.
pub(super) fn typical_weights(demands: &Demands, sample: &Sample) -> Vec<TypicalWeights> {
    let mut reads = vec![TrafficSums::default(); sample.namespaces.len()];
    let mut writes = reads.clone();
    for (group, strata) in demands.groups.iter().zip(&sample.items) {
        for ranking in &strata.rankings {
            for band in &ranking.bands {
                let items = f64::from(band.ranks.end - band.ranks.start);
                let width = items / f64::from(band.strata_count());
                let middle = u32::midpoint(band.ranks.start, band.ranks.end - 1);

                for (index, rates) in group.own_rates_at(ranking.shuffled_by, middle) {
                    let sampled = &sample.namespaces[index];
                    let of_a_key = rates.thinnable_reads / f64::from(sampled.keys_per_item);
                    let thinning = (of_a_key / sampled.thinned_reads)
                        .floor()
                        .clamp(1.0, f64::from(sampled.max_thinning));

                    // The quiet window of a split key counts for nearly both.
                    let rare = sample.rare_writes;
                    let split = rare.map_or(0.0, |it| it.split_chance(rates.writes, width));
                    let boost = rare.map_or(1.0, |it| it.boost(rates.writes, width));
                    let of_read = width * (1.0 + split);

                    reads[index].add(items * rates.thinnable_reads, of_read * thinning);
                    reads[index].add(items * rates.other_reads, of_read);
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

    let of_namespace = |(reads, writes): (TrafficSums, TrafficSums)| TypicalWeights {
        reads: reads.means().unwrap_or(WeightMeans::ONE),
        // Values can change without clients that write, for example when they expire.
        writes: writes.means().or(reads.means()).unwrap_or(WeightMeans::ONE),
        time: time.means().unwrap_or(WeightMeans::ONE),
    };
    reads.into_iter().zip(writes).map(of_namespace).collect()
}
