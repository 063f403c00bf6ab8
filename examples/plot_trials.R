# Draws stale reads and read p99 by case: a gray dot for each trial, and their mean with its 95% CI.
#
#     Rscript examples/plot_trials.R results/NAME/trials.csv cases.svg

files <- commandArgs(trailingOnly = TRUE)
trials <- read.csv(files[1], colClasses = c(case = "character"))
trials <- subset(trials, location == "*" & phase == "*" & op == "read")
trials$case <- factor(trials$case, levels = rev(unique(trials$case)))

panel <- function(rows, scale, label) {
  values <- split(rows$value * scale, rows$case)
  means <- sapply(values, mean)
  half_width <- sapply(values, function(x) qt(0.975, length(x) - 1) * sd(x) / sqrt(length(x)))
  limits <- range(values, means - half_width, means + half_width, na.rm = TRUE)
  stripchart(values, pch = 20, col = "gray70", las = 1, xlab = label, xlim = limits)
  segments(means - half_width, seq_along(means), means + half_width, col = "steelblue", lwd = 2)
  points(means, seq_along(means), pch = 19, col = "steelblue")
}

svg(files[2], width = 9, height = 4)
par(mfrow = c(1, 2), mar = c(4, 7, 1, 1))
panel(subset(trials, metric == "stale_rate"), 100, "stale reads (%)")
panel(subset(trials, metric == "latency" & stat == "p99"), 1000, "read p99 (ms)")
invisible(dev.off())
