/** Troupe's scheduler and upstream's compete for one Lease. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import t from 'tap'
import { internals } from '../../../src/cluster/threads/cluster.js'
import { startCluster } from '../../support/cluster.js'

t.setTimeout(180_000)
const bin = process.env['TROUPE_UPSTREAM_BIN']
const skip = !bin && 'TROUPE_UPSTREAM_BIN is not set: micromamba install -c conda-forge kubernetes-server'

t.test('leadership passes to kube-scheduler and back', { skip }, async (t) => {
  const cluster = await startCluster(t, { nodes: 1, replicas: 1, runtime: 'sim', kubeScheduler: { 'leader-elect': true } })
  const lease = (check) =>
    cluster.waitFor('lease/kube-scheduler', ({ spec }) => check(spec), { namespace: 'kube-system', timeoutMs: 90_000 })
  const own = (await lease(({ holderIdentity }) => holderIdentity)).spec.holderIdentity
  const flags = ['--kubeconfig', cluster.kubeconfigPath, '--secure-port=0', '--leader-elect-retry-period=200ms']
  const upstream = spawn(join(bin, 'kube-scheduler'), flags, { stdio: ['ignore', 'ignore', 'pipe'] })
  t.teardown(() => upstream.kill('SIGKILL'))
  await new Promise((resolve) => upstream.stderr.on('data', (text) => /attempting to acquire/i.test(text) && resolve()))
  const afterRenewals = async () => {
    const since = Date.now()
    return (await lease(({ renewTime }) => Date.parse(renewTime) > since + 3000)).spec
  }
  t.equal((await afterRenewals()).holderIdentity, own, 'upstream waits')

  const { supervisor } = internals.get(cluster)
  await supervisor.stopChild('leader-elector')
  const theirs = (await lease(({ leaseTransitions }) => leaseTransitions === 1)).spec.holderIdentity
  await cluster.restart('leader-elector')
  t.equal((await afterRenewals()).holderIdentity, theirs, 'Troupe waits')

  upstream.kill()
  t.equal((await lease(({ holderIdentity }) => holderIdentity === own)).spec.leaseTransitions, 2)
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'pause' }] } })
  await cluster.waitFor('pod/p', 'PodScheduled')
})
