/** Tests node eligibility, surge updates and OnDelete updates of DaemonSets, which the workload tests do not cover. */
import t from 'tap'
import type { DaemonSet } from '../../../src/kubernetes/api/types/apps-v1.js'
import type { Node, Pod } from '../../../src/kubernetes/api/types/core-v1.js'
import { controllerRevisions, daemonSets, pods } from '../../../src/kubernetes/client/resources.js'
import { nodeShouldRunPod, podFor } from '../../../src/kubernetes/controllers/daemonset/placement.js'
import { withWorkload } from '../../support/workload-harness.js'

const namespace = 'default'
const labels = { app: 'agent' }
const daemonSet = (spec: Partial<DaemonSet['spec']> = {}, podSpec: Partial<Pod['spec']> = {}): DaemonSet => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'agent', namespace },
  spec: {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'agent:1' }], ...podSpec } },
    ...spec,
  },
})

t.test('taints and labels decide whether a daemon pod starts and stays on a node', async (t) => {
  const node = (key: string, effect: string): Node => ({
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'n1', labels: { disk: 'ssd' } },
    spec: { taints: [{ key, effect }] },
  })
  const table: [string, DaemonSet, Node, boolean, boolean][] = [
    ['cordoned', daemonSet(), node('node.kubernetes.io/unschedulable', 'NoSchedule'), true, true],
    ['unreachable', daemonSet(), node('node.kubernetes.io/unreachable', 'NoExecute'), true, true],
    ['without a network', daemonSet(), node('node.kubernetes.io/network-unavailable', 'NoSchedule'), false, true],
    [
      'without a network, on the host’s',
      daemonSet({}, { hostNetwork: true }),
      node('node.kubernetes.io/network-unavailable', 'NoSchedule'),
      true,
      true,
    ],
    ['no new pods', daemonSet(), node('own', 'NoSchedule'), false, true],
    ['no pods at all', daemonSet(), node('own', 'NoExecute'), false, false],
    ['PreferNoSchedule', daemonSet(), node('own', 'PreferNoSchedule'), true, true],
    ['of another name', daemonSet({}, { nodeName: 'n2' }), node('own', 'PreferNoSchedule'), false, false],
    ['with the label', daemonSet({}, { nodeSelector: { disk: 'ssd' } }), node('own', 'PreferNoSchedule'), true, true],
    ['without the label', daemonSet({}, { nodeSelector: { disk: 'hdd' } }), node('own', 'PreferNoSchedule'), false, false],
  ]
  for (const [what, set, one, start, stay] of table) t.same(nodeShouldRunPod(set, one), { start, stay }, what)
  const preferred = [{ weight: 1, preference: {} }]
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } }
  t.match(podFor(daemonSet({}, { affinity }), 'n1', 'h').spec?.affinity?.nodeAffinity, {
    preferredDuringSchedulingIgnoredDuringExecution: preferred,
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['n1'] }] }],
    },
  })
})

t.test('with maxSurge, the new pod is ready before the old one is deleted', async (t) => {
  await withWorkload({ controllers: ['daemonset-controller'], stepMs: 200 }, async ({ client, until }) => {
    const rollingUpdate = { maxSurge: 1, maxUnavailable: 0 }
    await client.create(daemonSets, daemonSet({ updateStrategy: { type: 'RollingUpdate', rollingUpdate } }))
    const available = async () => (await client.get(daemonSets, 'agent', { namespace })).status?.numberAvailable ?? 0
    await until('both run', async () => (await available()) === 2)
    const spec = { template: { spec: { containers: [{ name: 'c', image: 'agent:2' }] } } }
    await client.patch(daemonSets, 'agent', 'strategic', { spec }, { namespace })
    const seen = { fewest: 2, most: 2 }
    await until('both are new', async () => {
      const { items } = await client.list(pods, { namespace })
      const staying = items.filter(({ metadata }) => !metadata.deletionTimestamp)
      const ready = staying.filter(({ status }) => status?.conditions?.some(({ type, status: is }) => type === 'Ready' && is === 'True'))
      seen.fewest = Math.min(seen.fewest, ready.length)
      seen.most = Math.max(seen.most, staying.length)
      return items.length === 2 && ready.every(({ spec }) => spec?.containers[0]?.image === 'agent:2')
    })
    t.same(seen, { fewest: 2, most: 3 })
  })
})

t.test('OnDelete waits for the user, and revisions beyond the limit are deleted', async (t) => {
  await withWorkload({ controllers: ['daemonset-controller'], nodes: ['n1'] }, async ({ client, until, pause }) => {
    await client.create(daemonSets, daemonSet({ updateStrategy: { type: 'OnDelete' }, revisionHistoryLimit: 0 }))
    const image = async () => {
      const { items } = await client.list(pods, { namespace })
      return items.length === 1 && items[0]?.status?.phase === 'Running' ? items[0].spec?.containers[0]?.image : undefined
    }
    await until('it runs', async () => (await image()) === 'agent:1')
    const spec = { template: { spec: { containers: [{ name: 'c', image: 'agent:2' }] } } }
    await client.patch(daemonSets, 'agent', 'strategic', { spec }, { namespace })
    await pause(5_000)
    t.equal(await image(), 'agent:1')
    t.equal((await client.list(controllerRevisions, { namespace })).items.length, 2, 'a revision that a pod uses is kept')
    await client.delete(pods, (await client.list(pods, { namespace })).items[0]?.metadata.name ?? '', { namespace })
    await until('the new one runs', async () => (await image()) === 'agent:2')
    await until('one revision is left', async () => (await client.list(controllerRevisions, { namespace })).items.length === 1)
  })
})
