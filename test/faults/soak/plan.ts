/**
 * Generates a long plan for a live cluster. It cycles through every safe fault type, in an order and on actors that the seed selects. A
 * fault starts every `everyMs` and lasts up to 4 s, so up to three are active at once.
 */
import { createRandom, type Random } from '../../../src/base/random.js'
import type { FaultType } from '../../../src/faults/catalog.js'

interface Targets {
  readonly random: Random
  /** Controllers, the scheduler, kubelets and proxies. */
  readonly others: readonly string[]
}

const replicas = ['store-1', 'store-2', 'store-3']
const between = { from: 'store-replica', to: 'store-replica' }
const randomActor = ({ random, others }: Targets): string => (random.chance(0.3) ? random.pick(replicas) : random.pick(others))
/** Selects the requests to affect, which never include those of the checkers' clients. */
const requests = ({ random }: Targets): object =>
  random.pick([{ actor: 'controller' }, { actor: 'kubelet' }, { userAgent: 'troupe-chaos' }, { userAgent: 'kubectl*' }])
const watchers = ({ random }: Targets): object => random.pick([{ actor: 'controller' }, { actor: 'kubelet' }, { actor: 'scheduler' }])

/** Generates each fault type's parameters. Unsafe types are `undefined`. */
const draws: Readonly<Record<FaultType, ((targets: Targets) => object) | undefined>> = {
  kill: (targets) =>
    targets.random.pick([{ actors: 'store-*', pick: 'leader' }, { actors: 'apiserver' }, { actors: randomActor(targets) }]),
  'restart-storm': (targets) => ({ actors: randomActor(targets), kills: 3, everyMs: 300 }),
  hang: (targets) => ({ actors: randomActor(targets) }),
  pause: (targets) => ({ actors: randomActor(targets) }),
  slow: (targets) => ({ actors: randomActor(targets), perMessageMs: targets.random.between(1, 15) }),
  'out-of-memory': ({ random, others }) => ({ actors: random.pick(others) }),
  delay: ({ random }) => ({ ...between, delayMs: random.between(1, 60), jitterMs: 20 }),
  reorder: () => ({ ...between, windowMs: 50, probability: 0.3 }),
  drop: () => ({ ...between, probability: 0.2 }),
  duplicate: () => ({ ...between, probability: 0.3 }),
  clog: ({ random }) => ({ from: random.pick(replicas), to: 'store-replica' }),
  partition: ({ random }) => {
    const [alone, ...rest] = random.shuffle(replicas)
    return { a: alone, b: rest, direction: random.pick(['both', 'a-to-b', 'b-to-a']) }
  },
  'api-error': (targets) => ({ requests: requests(targets), code: targets.random.pick([409, 429, 500, 503, 504]), probability: 0.2 }),
  'api-latency': (targets) => ({ requests: requests(targets), delayMs: targets.random.between(5, 100), jitterMs: 100 }),
  'api-response-lost': (targets) => ({ requests: requests(targets), probability: 0.1 }),
  'api-applied-twice': undefined,
  'api-watch-cut': (targets) => ({ requests: watchers(targets), afterMs: 300 }),
  'api-bookmark-withheld': () => ({ requests: {} }),
  'view-frozen': (targets) => ({ requests: watchers(targets) }),
  'view-lagging': (targets) => ({ requests: watchers(targets), lagMs: targets.random.between(100, 1_500) }),
  'view-hidden': undefined,
  'view-past': undefined,
  // Omitted: it is safe on its own, but can lose data while other replicas lag.
  'disk-lost-fsync': undefined,
  'disk-torn-write': ({ random }) => ({ actors: random.pick(replicas), probability: 0.02 }),
  'disk-bit-flip': undefined,
  'disk-misdirected-write': undefined,
  'disk-full': ({ random }) => ({ actors: random.pick(replicas) }),
  'disk-slow': ({ random }) => ({ actors: random.pick(replicas), delayMs: random.between(1, 40) }),
  'clock-skew': (targets) => ({ actors: randomActor(targets), offsetMs: targets.random.between(-3_600_000, 3_600_000) }),
  'clock-jump': (targets) => ({ actors: randomActor(targets), byMs: targets.random.between(100, 5_000) }),
  'clock-drift': (targets) => ({ actors: randomActor(targets), rate: targets.random.pick([0.9, 1.1]) }),
}

const once: ReadonlySet<string> = new Set(['kill', 'restart-storm', 'hang', 'out-of-memory', 'clock-jump'])

/** Returns the plan as input for parsePlan(). */
export function soakPlan({ seed, ms, everyMs = 2_000, others }: { seed: string; ms: number; everyMs?: number; others: readonly string[] }) {
  const random = createRandom(`soak/${seed}`)
  const targets: Targets = { random, others }
  const kinds = Object.entries(draws).flatMap(([type, draw]) => (draw ? [{ type, draw }] : []))
  let deck: typeof kinds = []
  const steps: object[] = []
  for (let at = 500, n = 1; at < ms - 2_000; at += everyMs, n++) {
    if (deck.length === 0) deck = random.shuffle(kinds)
    const next = deck.pop()
    if (!next) break
    const { type, draw } = next
    // A fault that affects only some requests needs enough time to take effect.
    const forMs = Math.min(random.between(1_500, 4_000), ms - at - 500)
    steps.push({ name: `${n}-${type}`, atMs: at, fault: { type, ...draw(targets) }, ...(once.has(type) ? {} : { forMs }) })
  }
  return { name: 'soak', seed, durationMs: ms, settle: '120s', steps }
}
