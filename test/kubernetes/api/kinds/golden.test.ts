/**
 * Compares the strategies with recorded responses of kube-apiserver 1.26. A created object may differ only where 1.36 differs from 1.26, or
 * in fields that admission and allocation set.
 */
import t from 'tap'
import { noReference, referenceLines } from '../reference.js'
import { created, decoded, differences, kindOf, type Recorded, registry, tryOrUndefined, wire } from './golden.js'

interface KnownDifference {
  readonly id: RegExp
  readonly path: RegExp
  readonly why: string
}

/** Differences between 1.26 and 1.36. */
const newer: readonly KnownDifference[] = [
  { id: /\/Pod\//, path: /^metadata\.generation$/, why: 'Pods have a generation since 1.33' },
  { id: /\/Pod\//, path: /minDomains$/, why: 'minDomains is kept since 1.27' },
  { id: /\/PersistentVolume\//, path: /^status\.lastPhaseTransitionTime$/, why: 'the time of the last phase is kept since 1.29' },
  { id: /\/StatefulSet\//, path: /persistentVolumeClaimRetentionPolicy/, why: 'the retention policy is kept since 1.27' },
  { id: /\/Job\//, path: /controller-uid|job-name/, why: 'generated labels have a prefix since 1.27, and the uid is the request’s' },
  { id: /\/Job\//, path: /job-tracking$|^metadata\.annotations$/, why: 'the annotation of tracking by finalizers is gone since 1.27' },
  { id: /\/Job\//, path: /podFailurePolicy\.rules\.\d\.on/, why: 'empty members are left out since 1.27' },
  { id: /\/Job\//, path: /manualSelector$|podReplacementPolicy$/, why: 'defaulted since 1.29' },
  { id: /\/v2\/HorizontalPodAutoscaler\//, path: /^spec\.metrics/, why: '1.26 stored v1, which puts the CPU last' },
  { id: /\/PodDisruptionBudget\//, path: /unhealthyPodEvictionPolicy$/, why: 'kept since 1.27' },
  { id: /\/NetworkPolicy\//, path: /^status$/, why: 'NetworkPolicies have no status since 1.28' },
  { id: /\/CSIDriver\//, path: /seLinuxMount$/, why: 'defaulted since 1.27' },
]
/** Fields that admission and allocation set, outside the strategies. */
const elsewhere: readonly KnownDifference[] = [
  { id: /\/Node\//, path: /^spec\.taints/, why: 'admission TaintNodesByCondition' },
  {
    id: /\/Pod\//,
    path: /serviceAccount|tolerations|priority$|preemptionPolicy$/,
    why: 'admission ServiceAccount, DefaultTolerationSeconds, Priority',
  },
  { id: /\/Service\//, path: /clusterIPs?$|ipFamil/, why: 'allocation of addresses' },
  { id: /\/PersistentVolume/, path: /^metadata\.finalizers$/, why: 'admission StorageObjectInUseProtection' },
  { id: /\/CertificateSigningRequest\//, path: /spec\.(username|groups)/, why: 'admission sets the requester' },
]

t.test('created objects match kube-apiserver’s', { skip: noReference }, (t) => {
  const counts = { agree: 0, newer: 0, elsewhere: 0, wrong: 0 }
  const used = new Set<KnownDifference>()
  for (const row of referenceLines<Recorded>('golden-1.26', 'answers.ndjson')) {
    if (!row.id.startsWith('create/') || row.status !== 201 || !row.response || !row.body) continue
    const kind = kindOf(row.body)
    // Skips beta versions that 1.36 does not serve.
    if (!kind) continue
    const different = differences(row.response, wire(kind, created(kind, row.body)))
    const explained = different.map(({ path }) => [...newer, ...elsewhere].find((one) => one.id.test(row.id) && one.path.test(path)))
    for (const difference of explained) if (difference) used.add(difference)
    const unexplained = different.filter((_, i) => !explained[i]).map(({ text }) => text)
    t.strictSame(unexplained, [], row.id)
    if (unexplained.length > 0) counts.wrong++
    else if (explained.some((difference) => difference && newer.includes(difference))) counts.newer++
    else if (explained.length > 0) counts.elsewhere++
    else counts.agree++
  }
  t.comment(
    `${counts.agree} agree, ${counts.elsewhere} apart from admission and allocation, ${counts.newer} apart from changes since 1.26, ${counts.wrong} do not`,
  )
  for (const { why } of used) t.comment(`known difference: ${why}`)
  t.ok(counts.agree + counts.elsewhere + counts.newer >= 50, 'most kinds were compared')
  t.strictSame(
    [...newer, ...elsewhere].filter((one) => !used.has(one)).map(({ why }) => why),
    [],
    'every known difference occurs',
  )
  t.end()
})

t.test('defaulting or updating a stored object does not change it', { skip: noReference }, (t) => {
  let compared = 0
  for (const row of referenceLines<Recorded>('golden-1.26', 'answers.ndjson')) {
    if (!/^update\/.*\/from$/.test(row.id) || !row.response) continue
    const kind = kindOf(row.response as unknown as { apiVersion: string; kind: string })
    if (!kind) continue
    const old = decoded(kind, row.response)
    kind.strategy.applyDefaults?.(old)
    const object = structuredClone(old)
    kind.strategy.applyDefaults?.(object)
    kind.strategy.prepareForUpdate?.(object, old, { now: 0, uid: () => 'uid' })
    t.strictSame(differences(wire(kind, old), wire(kind, object)), [], `${row.id} twice`)
    const explained = differences(row.response, wire(kind, old)).filter(
      ({ path }) => !newer.some((one) => one.id.test(`${row.id.replace('/from', '')}/`) && one.path.test(path)),
    )
    t.strictSame(
      explained.map(({ text }) => text),
      [],
      row.id,
    )
    compared++
  }
  t.ok(compared >= 50, `${compared} objects`)
  t.end()
})

t.test('no decodable body makes a strategy throw', { skip: noReference }, (t) => {
  let bodies = 0
  for (const row of referenceLines<Recorded>('golden-1.26', 'answers.ndjson')) {
    if (!/^(create|update)\//.test(row.id) || typeof row.body !== 'object' || !row.body) continue
    const kind = kindOf(row.body)
    const object = kind && tryOrUndefined(() => decoded(kind, row.body))
    if (!kind || !object) continue
    bodies++
    const failure = strategyFailure(kind, object)
    if (failure) t.fail(`${row.id}: ${failure}`)
  }
  t.ok(bodies > 2000, `${bodies} bodies`)
  t.end()
})

t.test('no strategy throws on an empty object, and every row matches its columns', (t) => {
  for (const kind of registry.kinds()) {
    const { group, version } = kind
    const body = { apiVersion: group ? `${group}/${version}` : version, kind: kind.kind, metadata: { name: 'a' } }
    const object = decoded(kind, body)
    t.equal(strategyFailure(kind, object), undefined, kind.kind)
    const { columns, row } = kind.strategy
    // Upstream's IPAddress row has an age cell without a column.
    const more = kind.kind === 'IPAddress' ? 1 : 0
    if (columns || row) t.equal(row?.(object, 0).length, (columns?.length ?? 0) + more, `a row of ${kind.kind}`)
  }
  t.end()
})

/** Runs the strategy's functions and returns the first failure, if any. */
function strategyFailure(kind: Parameters<typeof created>[0], object: ReturnType<typeof decoded>): string | undefined {
  const { strategy } = kind
  const context = { now: 0, uid: () => 'uid' }
  try {
    strategy.applyDefaults?.(object)
    strategy.prepareForCreate?.(object, context)
    strategy.finishWrite?.(object)
    const old = structuredClone(object)
    strategy.prepareForUpdate?.(object, old, context)
    strategy.prepareForStatusUpdate?.(object, old, context)
    strategy.warnings?.(object)
    strategy.row?.(object, 0)
    strategy.gracePeriodSeconds?.(object, undefined)
    for (const read of Object.values(strategy.selectableFields ?? {}))
      if (typeof read(object) !== 'string') return 'a selectable field is not a string'
    return undefined
  } catch (error) {
    return (error as Error).stack
  }
}
