/** Tests what feature gates change in the controllers, the scheduler, kubelets and authorization. */
import { setMaxListeners } from 'node:events'
import t from 'tap'
import { nextTurn } from '../../../src/base/platform/event-loop.js'
import { componentSettings } from '../../../src/cluster/config/settings.js'
import { simulate } from '../../../src/cluster/sim/simulation.js'
import { createImpersonation } from '../../../src/kubernetes/apiserver/authn/impersonation.js'
import {
  deployments,
  deviceClasses,
  jobs,
  nodes,
  pods,
  resourceClaims,
  resourceSlices,
  serviceAccounts,
} from '../../../src/kubernetes/client/resources.js'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import { rankForDeletion } from '../../../src/kubernetes/controllers/framework/replicas.js'
import { permissionFor } from '../../../src/kubernetes/kubelet-api/permissions.js'
import { visiblePod } from '../../../src/kubernetes/node/kubelet/gated-features.js'
import { runProbe } from '../../../src/kubernetes/node/kubelet/probes.js'
import { gatedRequest, usableSlices } from '../../../src/kubernetes/scheduler/devices/gated-features.js'
import { changeable } from '../../support/gate-cases.js'
import { deployment, podSpec } from '../../support/manifests.js'
import type { Loose } from '../../support/resource-harness.js'
import { podOf, type Tools, tools } from '../../support/simulated-cluster.js'

t.setTimeout(120_000)
setMaxListeners(0)

/** Runs the scenario on a simulated cluster in which these components have every gate off that can be. */
async function withGatesOff(kubernetesVersion, off: readonly string[], scenario: (given: Tools) => Promise<void>): Promise<void> {
  const flags = { 'feature-gates': Object.fromEntries(changeable(kubernetesVersion, false).map((name) => [name, false])) }
  const around = { read: () => '', simulated: true, controllers: controllerNames, kubernetesVersion }
  const components = componentSettings(Object.fromEntries(off.map((option) => [option, flags])), around)
  const { outcome, message } = await simulate(
    { seed: 'gates', turn: nextTurn, nodes: 1, replicas: 1, kubernetesVersion, components },
    async (hand) => {
      const given = tools(hand)
      await hand.until('the service account', async () => Boolean(await given.get(serviceAccounts, 'default')))
      await scenario(given)
    },
  )
  if (outcome !== 'passed') throw new Error(message)
}

const isRunning = ({ status }: Loose): boolean => status?.phase === 'Running'
const others = ['kubeControllerManager', 'kubeScheduler', 'kubelet', 'kubeProxy']

t.test('components with their gates off ignore or reject what the API server still stores', async (t) => {
  await withGatesOff('1.36', others, async ({ client, create, get, settled }) => {
    await create(deployments, deployment('web'))
    const web = await settled(deployments, 'web', 'is available', ({ status }) => status?.availableReplicas === 1)
    t.equal(web.status.terminatingReplicas, undefined)
    t.equal((await get(nodes, 'node-1')).status.declaredFeatures, undefined)

    await create(pods, podOf('sized', {}, { resources: { requests: { cpu: '4000' } } }))
    const sized = await settled(pods, 'sized', 'is scheduled without counting it, and rejected', ({ status }) => status.phase === 'Failed')
    t.equal(sized.status.reason, 'PodLevelResourcesNotSupported')

    const devices = [{ name: 'd', taints: [{ key: 'broken', effect: 'NoExecute' }] }]
    const pool = { name: 'p', resourceSliceCount: 1 }
    await create(deviceClasses, { metadata: { name: 'gpu' }, spec: {} })
    await create(resourceSlices, { metadata: { name: 's' }, spec: { driver: 'a.com', nodeName: 'node-1', pool, devices } })
    await create(resourceClaims, {
      metadata: { name: 'c' },
      spec: { devices: { requests: [{ name: 'r', exactly: { deviceClassName: 'gpu' } }] } },
    })
    await create(pods, podOf('tainted', {}, { resourceClaims: [{ name: 'c', resourceClaimName: 'c' }] }))
    const { status } = await settled(pods, 'tainted', 'runs on the tainted device', isRunning)
    t.notOk(status.conditions.some(({ type }) => type === 'PodReadyToStartContainers'))

    await create(jobs, {
      metadata: { name: 'j' },
      spec: { template: { spec: podSpec({ restartPolicy: 'Never', nodeSelector: { no: 'node' } }) } },
    })
    await settled(jobs, 'j', 'has started', ({ status }) => status.startTime)
    await client.patch(jobs, 'j', 'merge', { spec: { suspend: true } }, { namespace: 'default' })
    t.ok((await settled(jobs, 'j', 'is suspended', ({ status }) => status.conditions?.length)).status.startTime)
  })
})

t.test('a 1.34 cluster runs pods although its API server withholds the roles and fields of every gate', async (t) => {
  await withGatesOff('1.34', ['kubeApiServer', 'kubelet'], async ({ create, get, settled }) => {
    await create(
      pods,
      podOf('p', { resources: { requests: { cpu: '1' } } }, { resourceClaims: [{ name: 'c', resourceClaimName: 'none' }] }),
    )
    const { status } = await settled(pods, 'p', 'runs without its claim', isRunning)
    t.strictSame([status.observedGeneration, status.containerStatuses[0].resources], [undefined, undefined])
    const { nodeInfo } = (await get(nodes, 'node-1')).status
    t.equal(nodeInfo.kubeProxyVersion, nodeInfo.kubeletVersion)
  })
})

t.test('a kubelet ignores the pod fields of its gates, and leaves the stored pod alone', async (t) => {
  const rules = ['Restart', 'RestartAllContainers'].map((action) => ({ action }))
  const pod = podOf('p', { restartPolicy: 'Never', restartPolicyRules: rules }, { hostnameOverride: 'a' })
  const seen = (gates) => visiblePod(pod, gates).spec
  t.equal(visiblePod(pod, {}), pod)
  t.strictSame(seen({ kubernetesVersion: '1.34' }), podOf('p').spec)
  t.strictSame(seen({ kubernetesVersion: '1.35' }).containers[0].restartPolicyRules, [{ action: 'Restart' }])
  t.equal(pod.spec.containers[0].restartPolicyRules.length, 2)
})

t.test('ExecProbeTimeout decides whether a probe that timed out counts', async (t) => {
  const runtime = { execSync: async () => ({ code: 0, stdout: new Uint8Array(), stderr: new Uint8Array(), timedOut: true }) }
  const probed = (config) => runProbe({ exec: { command: ['x'] } }, { container: {} } as never, { runtime, config } as never)
  t.strictSame([(await probed({})).isUnknown, (await probed({ gatesOff: ['ExecProbeTimeout'] })).isUnknown], [undefined, true])
})

t.test('the scheduler skips the devices and requests that need a gate', async (t) => {
  const devices = [{ name: 'plain' }, { name: 'part', consumesCounters: [{}] }, { name: 'late', bindingConditions: ['a'] }]
  const usable = (gatesOff) => usableSlices([{ spec: { devices } }] as never, { gatesOff })[0].spec.devices.map(({ name }) => name)
  t.strictSame(usable([]), ['plain', 'part', 'late'])
  t.strictSame(usable(['DRAPartitionableDevices']), ['plain', 'late'])
  t.strictSame(usable(['DRADeviceBindingConditions']), ['plain', 'part'])
  const claim = { metadata: { namespace: 'n', name: 'c' }, spec: { devices: { requests: [{ name: 'r', firstAvailable: [{}] }] } } } as never
  t.equal(gatedRequest(claim, {}), undefined)
  t.match(gatedRequest(claim, { gatesOff: ['DRAPrioritizedList'] }), /claim n\/c, request r: has subrequests/)
})

t.test('PodDeletionCost decides whether the annotation ranks pods', async (t) => {
  const costing = (cost: string) => ({ metadata: { name: cost, annotations: { 'controller.kubernetes.io/pod-deletion-cost': cost } } })
  const first = (gatesOff) => rankForDeletion([costing('2'), costing('1')] as never, [], 0, { gatesOff })[0].metadata.name
  t.strictSame([first([]), first(['PodDeletionCost'])], ['1', '2'])
})

t.test('narrow permissions count only while their gates are on', async (t) => {
  const needed = (gatesOff) => permissionFor({ method: 'GET', url: '/pods' }, { gatesOff }).subresources
  t.strictSame([needed([]), needed(['KubeletFineGrainedAuthz'])], [['pods', 'proxy'], ['proxy']])
  const authorizer = { authorize: ({ verb }) => ({ allowed: verb !== 'impersonate', reason: '' }) } as never
  const request = () => ({ user: { name: 'agent', groups: [] }, verb: 'get', path: '/' })
  const impersonate = (gates) =>
    createImpersonation(authorizer, gates)({ headers: { 'impersonate-user': 'ann' }, values: () => [] }, request)
  t.equal(impersonate({}).user.name, 'ann')
  t.throws(() => impersonate({ kubernetesVersion: '1.35' }), /cannot impersonate/)
})
