// A parser for the text of /metrics, and the sums and quantiles that the dashboard shows.

const LINE = /^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/;
const LABEL = /([a-zA-Z_]\w*)="((?:[^"\\]|\\.)*)"/g;

/** The text as a Map from name to a list of `{labels, value}`. */
export function parse(text) {
  const metrics = new Map();
  for (const line of text.split("\n")) {
    const found = line.startsWith("#") ? null : LINE.exec(line);
    if (!found) continue;
    const labels = {};
    for (const [, name, value] of (found[2] ?? "").matchAll(LABEL)) {
      labels[name] = value.replace(/\\(.)/g, (_, c) => (c === "n" ? "\n" : c));
    }
    const value = found[3] === "+Inf" ? Infinity : Number(found[3]);
    if (!metrics.has(found[1])) metrics.set(found[1], []);
    metrics.get(found[1]).push({ labels, value });
  }
  return metrics;
}

/** Accepts all series. @type {(labels: any) => boolean} */
const all = () => true;

/** The sum of a metric over all series whose labels `matches` accepts; `undefined` if there is no such metric. */
export function sum(metrics, name, matches = all) {
  const series = metrics.get(name)?.filter(({ labels }) => matches(labels));
  return series?.reduce((total, { value }) => total + value, 0);
}

/** The cumulative buckets of a histogram as a sorted list of `[bound, count]`, summed over all series that `matches` accepts. */
export function buckets(metrics, name, matches = all) {
  const counts = new Map();
  for (const { labels, value } of metrics.get(`${name}_bucket`) ?? []) {
    if (!matches(labels)) continue;
    const bound = labels.le === "+Inf" ? Infinity : Number(labels.le);
    counts.set(bound, (counts.get(bound) ?? 0) + value);
  }
  return [...counts].sort(([a], [b]) => a - b);
}

/**
 * The quantile `q` of the observations between two samples of a histogram; `null` if there were none. It interpolates
 * linearly within a bucket, as Prometheus does.
 */
export function quantile(before, after, q) {
  const earlier = new Map(before);
  const grown = after.map(([bound, count]) => [bound, count - (earlier.get(bound) ?? 0)]);
  const total = grown.at(-1)?.[1] ?? 0;
  if (!(total > 0)) return null;
  const rank = q * total;
  let [below, lower] = [0, 0];
  for (const [bound, count] of grown) {
    if (count >= rank) {
      if (bound === Infinity) return lower;
      return lower + ((bound - lower) * (rank - below)) / (count - below || 1);
    }
    [below, lower] = [count, bound];
  }
  return lower;
}
