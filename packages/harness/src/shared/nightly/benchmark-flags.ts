// The nightly tier starts each named benchmark briefly, so that none breaks unnoticed between two measurements. The figures of such a run
// mean nothing. A size that a benchmark's checks depend on keeps its default.

/** The arguments of `npm run bench -- run NAME`. A test of the `bench` package demands exactly one valid row for each of its runs. */
export const benchmarkFlags: Readonly<Record<string, string>> = {
  'all-keys': '--keys 5000 --rest 1',
  breadth: '--rounds 1 --seconds 0.02',
  churn: '--mebibytes 64 --rate 300 --ttl 2 --minutes 4 --minute-seconds 2',
  counts: '--only set,GET --operations 32 --shards 1',
  fleet: '--lines mix-20@2000,write-1 --rounds 1 --seconds 1 --settle 1',
  'full-cache': '--mebibytes 64 --nodes 1 --memory default,16MiB --warm 1 --seconds 1',
  // The trace has 5,000 generated accesses to 2,000 keys, drawn by Zipf's law.
  'hit-rate': 'packages/bench/test/runs/hit-rate/zipf.txt.gz --entries 200',
  'large-calls': '--only write-1.8,reply-6,drain --jobs 500',
  'more-machines':
    '--parts policies --nodes 3 --loads mix --policies even --warm-seconds 1 --still-seconds 1 --watch-seconds 1 --rounds 2',
  near: '--rounds 1 --keys 200 --write-seconds 2',
  'page-cost': '--runs 1 --keys 20000 --seconds 1',
  programs: '--requests 500 --rounds 1',
  shares: '--loads writes,redis --seconds 1 --rounds 1',
}
