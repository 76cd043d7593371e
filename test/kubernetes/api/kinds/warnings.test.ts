/** The warnings of strategies, and the results of recorded patches. */
import t from 'tap'
import { toWire } from '../../../../src/kubernetes/api/codec/encode.js'
import type { Kind } from '../../../../src/kubernetes/api/kind.js'
import type { KubeObject } from '../../../../src/kubernetes/api/meta/object.js'
import { applyJsonPatch } from '../../../../src/kubernetes/api/patch/json-patch.js'
import { applyMergePatch } from '../../../../src/kubernetes/api/patch/merge-patch.js'
import { applyStrategicMerge } from '../../../../src/kubernetes/api/patch/strategic-merge.js'
import { noReference, referenceLines } from '../reference.js'
import { created, decoded, differences, kindOf, type Recorded, wire } from './golden.js'
import { kind, podBody, pods } from './pods.js'

const now = Date.UTC(2030, 0, 1)
const context = { now, uid: () => 'uid' }

t.test('Pods, Services and CronJobs get upstream’s warnings', (t) => {
  const warn = (spec: object, metadata: object = {}): string[] => pods.strategy.warnings?.(created(pods, podBody(spec, metadata))) ?? []
  t.strictSame(warn({}), [])
  t.strictSame(warn({ nodeSelector: { 'beta.kubernetes.io/os': 'linux' } }), [
    'spec.nodeSelector[beta.kubernetes.io/os]: deprecated since v1.14; use "kubernetes.io/os" instead',
  ])
  const env = (...values: [string, string][]) => ({
    containers: [{ name: 'c', image: 'i', env: values.map(([name, value]) => ({ name, value })) }],
  })
  t.strictSame(warn(env(['A', '1'], ['A', '$(A)2'])), [], 'no warning if the value extends the previous one')
  t.strictSame(warn(env(['A', '1'], ['A', '2'])), [
    'spec.containers[0].env[1]: hides previous definition of "A", which may be dropped when using apply',
  ])
  const port = (more: object) => ({ containerPort: 80, protocol: 'TCP', ...more })
  t.strictSame(
    warn({
      containers: [
        { name: 'a', image: 'i', ports: [port({})] },
        { name: 'b', image: 'i', ports: [port({}), port({ hostPort: 1 })] },
      ],
    }),
    [
      'spec.containers[1].ports[0]: duplicate port definition with spec.containers[0].ports[0]',
      'spec.containers[1].ports[1]: overlapping port definition with spec.containers[0].ports[0]',
      'spec.containers[1].ports[1]: overlapping port definition with spec.containers[1].ports[0]',
    ],
  )
  t.strictSame(
    warn({
      containers: [{ name: 'a', image: 'i', resources: { requests: { memory: '100m' } } }],
      imagePullSecrets: [{ name: 's' }, { name: 's' }, {}],
    }),
    [
      'spec.imagePullSecrets[1].name: duplicate name "s"',
      'spec.imagePullSecrets[2].name: invalid empty name ""',
      'spec.containers[0].resources.requests[memory]: fractional byte value "100m" is invalid, must be an integer',
    ],
  )
  const items = [
    { key: 'a', path: 'x' },
    { key: 'b', path: 'x/y' },
    { key: 'c', path: 'x.conf' },
  ]
  const sources = [{ secret: { name: 's', items: [items[2], items[0]] } }, { serviceAccountToken: { path: 'x/token' } }]
  t.strictSame(warn({ volumes: [{ name: 'p', projected: { sources } }] }), [
    'volume "p" (Projected): overlapping paths: "x/token" (ServiceAccountToken) with "x" (Secret "s")',
  ])
  t.strictSame(
    warn({
      volumes: [
        { name: 'v', configMap: { name: 'm', items } },
        { name: 'g', gitRepo: { repository: 'r' } },
      ],
    }),
    [
      'spec.volumes[1].gitRepo: deprecated in v1.11, and disabled by default in v1.33+',
      'volume "v" (ConfigMap "m"): overlapping paths: "x/y" with "x"',
    ],
  )
  t.match(warn({}, { name: 'a.b' })[0], /^metadata\.name: this is used in the Pod's hostname, .*; a DNS label is recommended: \[.+\]$/)

  const annotated = created(pods, podBody({}, { annotations: { 'container.apparmor.security.beta.kubernetes.io/c': 'localhost/p' } }))
  t.match(annotated.spec, { containers: [{ securityContext: { appArmorProfile: { type: 'Localhost', localhostProfile: 'p' } } }] })

  const services = kind('v1', 'Service')
  const service = created(services, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 's' },
    spec: { externalName: 'x', externalIPs: ['1.1.1.1'], ports: [{ port: 1 }] },
  })
  t.strictSame(services.strategy.warnings?.(service), [
    'spec.externalIPs is deprecated and may no longer be implemented in some clusters',
    'spec.externalName is ignored when spec.type is not "ExternalName"',
  ])
  const cronJobs = kind('batch/v1', 'CronJob')
  const spec = { terminationGracePeriodSeconds: -1, containers: [], restartPolicy: 'Never' }
  const cronJob = created(cronJobs, {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'c' },
    spec: { schedule: '* * * * *', jobTemplate: { spec: { template: { spec } } } },
  })
  t.strictSame(cronJobs.strategy.warnings?.(cronJob), [
    'spec.jobTemplate.spec.template.spec.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1',
  ])
  t.end()
})

t.test('patched objects match kube-apiserver’s', { skip: noReference }, (t) => {
  const rows = referenceLines<Recorded & { readonly path: string; readonly contentType?: string }>('golden-1.26', 'answers.ndjson')
  const byPath = new Map(rows.filter(({ id }) => /^update\/.*\/from$/.test(id)).map((row) => [row.path, row.response]))
  let compared = 0
  for (const { id, path, body, contentType = '', response, status } of rows) {
    const from = byPath.get(path.replace(/\?.*/, '')) as { apiVersion: string; kind: string } | undefined
    const of = from && kindOf(from)
    if (!id.startsWith('patch/') || status !== 200 || !of || !response) continue
    const old = decoded(of, from)
    of.strategy.applyDefaults?.(old)
    const object = decoded(of, patched(of, wire(of, old), body, contentType))
    of.strategy.applyDefaults?.(object)
    of.strategy.prepareForUpdate?.(object, old, context)
    const allocated = /nodePort$|^metadata\.generation$|minDomains/
    const texts = differences(response, JSON.parse(JSON.stringify(toWire(object, of.schema)))).filter((one) => !allocated.test(one.path))
    t.strictSame(
      texts.map(({ text }) => text),
      [],
      id,
    )
    compared++
  }
  t.ok(compared >= 12, `${compared} patches`)
  t.end()
})

function patched(of: Kind, document: unknown, patch: unknown, contentType: string): unknown {
  if (contentType.includes('strategic')) return applyStrategicMerge(document, patch, of.schema)
  return contentType.includes('json-patch') ? applyJsonPatch(document as never, patch as never) : applyMergePatch(document, patch)
}

t.test('Pods and PersistentVolumes get the same warnings for deprecated volume types', (t) => {
  const volumes = [
    { name: 'a', storageos: {} },
    { name: 'b', rbd: { image: 'i', monitors: ['m'] } },
  ]
  const of = (texts: readonly string[] = []) => texts.filter((text) => text.includes('non-functional'))
  t.strictSame(of(pods.strategy.warnings?.(created(pods, podBody({ volumes })))), [
    'spec.volumes[0].storageOS: deprecated in v1.22, non-functional in v1.25+',
    'spec.volumes[1].rbd: deprecated in v1.28, non-functional in v1.31+',
  ])
  const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'v' }, spec: { rbd: {}, cephfs: {}, storageos: {} } }
  t.strictSame(of(kind('v1', 'PersistentVolume').strategy.warnings?.(volume as unknown as KubeObject)), [
    'spec.cephfs: deprecated in v1.28, non-functional in v1.31+',
    'spec.storageOS: deprecated in v1.22, non-functional in v1.25+',
    'spec.rbd: deprecated in v1.28, non-functional in v1.31+',
  ])
  t.end()
})
