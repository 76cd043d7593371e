/** Pod fields that need a real runtime, on one cluster with the process runtime. With BUSYBOX set to an image archive, on oci. */

import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { openImageStore } from '../../../../src/kubernetes/images/drivers/store.js'
import { until } from '../../../support/cluster.js'
import { isOver, isReady, isRoot, type Loose, podsPath, shell, startRealPods } from '../../../support/real-pods.js'

t.setTimeout(240_000)
const manifests = mkdtempSync(join(tmpdir(), 'troupe-manifests-'))
t.teardown(() => rmSync(manifests, { recursive: true }))
const archive = process.env['BUSYBOX']
if (archive) {
  const store = openImageStore()
  await store.import(archive)
  await store.close()
}
const pods = await startRealPods(t, 1, { runtime: archive ? 'oci' : 'process', kubelet: { 'pod-manifest-path': manifests } })
const { api, must, create, settled, logs } = pods
const namespaces = { skip: !archive && !pods.hasNamespaces && 'needs Linux namespaces: run as root' }

async function output(name: string, container: Loose, spec: Loose = {}): Promise<string> {
  await create(name, { restartPolicy: 'Never', containers: [container], ...spec })
  await settled(name, 'finished', isOver)
  return (await logs(name, 'c')).trim()
}
const event = (name: string, reason: string) =>
  until(
    `event ${reason}`,
    async () => (await must(200, 'GET', `/api/v1/events?fieldSelector=involvedObject.name=${name},reason=${reason}`)).items[0]?.message,
  )
const volumes = [{ name: 'v', emptyDir: {} }]
const volumeMounts = [{ name: 'v', mountPath: '/v' }]

t.test('pods over a storage limit are evicted', namespaces, async (t) => {
  const fill = (path: string, more: Loose) => [shell(`head -c 2000000 /dev/zero >${path}; sleep 999`, more)]
  const limit = (size: string) => ({ resources: { limits: { 'ephemeral-storage': size } } })
  await create('within', { containers: fill('/tmp/f', limit('10Mi')) })
  await create('layer', { containers: fill('/tmp/f', limit('1Mi')) })
  await create('volume', { volumes: [{ name: 'v', emptyDir: { sizeLimit: '1Mi' } }], containers: fill('/v/f', { volumeMounts }) })
  t.match((await settled('layer', 'evicted', isOver)).status, { reason: 'Evicted', message: /total limit of containers 1Mi/ })
  t.match((await settled('volume', 'evicted', isOver)).status, { reason: 'Evicted', message: /EmptyDir volume "v"/ })
  t.notOk((await must(200, 'GET', `${podsPath}/within`)).status.reason)
})

t.test('a static pod follows its file and outlives its mirror pod', async (t) => {
  const name = 'static-node-1'
  const write = (word: string) => {
    const spec = { terminationGracePeriodSeconds: 0, containers: [shell(`echo ${word}; sleep 999`)] }
    writeFileSync(join(manifests, '.new'), JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'static' }, spec }))
    renameSync(join(manifests, '.new'), join(manifests, 'pod.json'))
  }
  write('one')
  writeFileSync(join(manifests, 'bad.yaml'), 'kind: Service')
  const first = await settled(name, 'ready', isReady)
  t.match(await event('node-1', 'InvalidStaticPod'), /bad\.yaml: the file must contain exactly one v1 Pod/)
  await pods.remove(name)
  const second = await settled(name, 'mirrored again', (pod) => pod.metadata.uid !== first.metadata.uid && isReady(pod))
  t.equal(second.status.containerStatuses[0].containerID, first.status.containerStatuses[0].containerID)
  write('two')
  await until('the new manifest runs', async () => (await logs(name)) === 'two\n')
  rmSync(join(manifests, 'pod.json'))
  await until('the mirror pod is gone', async () => (await api.request('GET', `${podsPath}/${name}`)).status === 404)
})

t.test('fileKeyRef reads what an init container wrote, and nothing outside the volume', namespaces, async (t) => {
  const reader = shell('echo $X', { env: [{ name: 'X', valueFrom: { fileKeyRef: { volumeName: 'v', path: 'e', key: 'K' } } }] })
  const writer = (script: string) => ({ volumes, initContainers: [shell(script, { name: 'i', volumeMounts })] })
  t.equal(await output('env-file', reader, writer(`echo "K='teal'" >/v/e`)), 'teal')
  await create('env-link', { containers: [reader], ...writer('ln -s ../../../etc-hosts /v/e') })
  t.match(await event('env-link', 'Failed'), /outside the volume/)
})

t.test('containers share a process namespace on request', namespaces, async (t) => {
  const finder = 'until cat /proc/[0-9]*/cmdline 2>/dev/null | grep -qa "432[1]"; do sleep 0.1; done; echo $$$$'
  const sleeper = shell('trap exit TERM; sleep 4321 & wait', { name: 's' })
  const initContainers = [{ ...sleeper, restartPolicy: 'Always' }]
  t.ok(Number(await output('shared', shell(finder), { shareProcessNamespace: true, initContainers })) > 1)
  await create('debugged', { containers: [sleeper] })
  await settled('debugged', 'ready', isReady)
  const spec = { ephemeralContainers: [shell(finder, { targetContainerName: 's' })] }
  await must(200, 'PATCH', `${podsPath}/debugged/ephemeralcontainers`, { spec }, 'application/merge-patch+json')
  await until('the ephemeral container sees its target', async () => Number(await logs('debugged', 'c')) > 1)
})

t.test('with a read-only root only volumes are writable', namespaces, async (t) => {
  const script = 'for d in / /tmp /run /var/tmp /v; do mktemp -p $d >/dev/null 2>&1 && echo $d; done'
  t.equal(await output('read-only', shell(script, { volumeMounts, securityContext: { readOnlyRootFilesystem: true } }), { volumes }), '/v')
})

t.test('/dev/stdout leads to the log, and directories have their usual modes', namespaces, async (t) => {
  const script = 'stat -c %a /tmp /dev/shm /v >/dev/stdout; hostname >/proc/1/fd/1'
  const spec = { volumes, subdomain: 's', setHostnameAsFQDN: true, securityContext: { runAsUser: 1234 } }
  t.equal(await output('modes', shell(script, { volumeMounts }), spec), '1777\n1777\n777\nmodes.s.default.svc.cluster.local')
})

if (!archive)
  t.test('a pod reaches the API server, and is told what stands in for its image', namespaces, async (t) => {
    const script = "fetch('https://$(KUBERNETES_SERVICE_HOST):$(KUBERNETES_SERVICE_PORT)/version').then((r) => console.log(r.status))"
    const env = [{ name: 'NODE_EXTRA_CA_CERTS', value: '/var/run/secrets/kubernetes.io/serviceaccount/ca.crt' }]
    t.equal(await output('client', { name: 'c', image: 'node:18', args: ['-e', script], env }), '200')
    t.match(await event('client', 'StandInImage'), `Node.js ${process.versions.node}`)
  })

t.test("HOME is writable and is not the user's own", async (t) => {
  const file = `.troupe-test-${process.pid}`
  t.equal(await output('home', shell(`touch $HOME/${file} && echo written`)), 'written')
  t.notOk(existsSync(join(homedir(), file)))
})

if (!archive)
  t.test('nginx-unprivileged serves port 8080', async (t) => {
    await create('web', {
      containers: [{ name: 'c', image: 'nginxinc/nginx-unprivileged', readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 } }],
    })
    const { status } = await settled('web', 'ready', isReady)
    t.equal(status.containerStatuses[0].restartCount, 0)
  })

if (isRoot || archive)
  t.test('fsGroup makes a claim writable, and is applied only once', namespaces, async (t) => {
    const claim = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } }
    const mounts = { volumeMounts: [{ name: 'v', mountPath: '/v', subPath: 'a/b' }] }
    const spec = {
      securityContext: { runAsUser: 1234, fsGroup: 2345 },
      volumes: [{ name: 'v', ephemeral: { volumeClaimTemplate: claim } }],
      initContainers: [shell('touch /v/key; chmod 600 /v/key', { name: 'i', ...mounts })],
    }
    t.equal(await output('claim', shell('stat -c "%u %g %a" /v/key', mounts), spec), '1234 2345 600')
  })

if (isRoot)
  t.test('pod-level limits apply to containers and can be resized', namespaces, async (t) => {
    const resources = (cpu: string, memory: string) => ({ requests: { cpu, memory }, limits: { cpu, memory } })
    const resize = (spec: Loose) => must(200, 'PATCH', `${podsPath}/sized/resize`, { spec }, 'application/merge-patch+json')
    const script = 'cd /sys/fs/cgroup; while :; do cat memory.max memory/memory.limit_in_bytes 2>/dev/null; sleep 0.2; done'
    await create('sized', { resources: resources('200m', '64Mi'), containers: [shell(script)] })
    for (const [cpu, mebibytes] of [
      ['200m', 64],
      ['300m', 96],
      ['100m', 48],
    ] as const) {
      await resize({ resources: resources(cpu, `${mebibytes}Mi`) })
      await until(`the limit is ${mebibytes}Mi`, async () => (await logs('sized')).endsWith(`${mebibytes * 2 ** 20}\n`))
      const { status } = await settled('sized', 'resized', (pod) => pod.status.resources?.limits.cpu === cpu)
      t.match(status, { allocatedResources: { cpu }, containerStatuses: [{ restartCount: 0 }] })
    }
    await resize({ resources: resources('100m', '4Ki') })
    t.match(await event('sized', 'ResizeError'), /pod memory limit \(4096\) below current usage/)
  })

if (isRoot)
  t.test('pod-level limits can be added to a running pod', namespaces, async (t) => {
    const script = 'cd /sys/fs/cgroup; while :; do cat memory.max memory/memory.limit_in_bytes 2>/dev/null; sleep 0.2; done'
    await create('grown', { containers: [{ ...shell(script), resources: { requests: { memory: '16Mi' } } }] })
    await settled('grown', 'running', (pod) => pod.status.phase === 'Running')
    const resources = { requests: { memory: '32Mi' }, limits: { memory: '64Mi' } }
    await must(200, 'PATCH', `${podsPath}/grown/resize`, { spec: { resources } }, 'application/merge-patch+json')
    await until('the limit is 64Mi', async () => (await logs('grown')).endsWith(`${64 * 2 ** 20}\n`))
    const { status } = await settled('grown', 'resized', (pod) => pod.status.resources?.limits !== undefined)
    t.match(status, { resources, containerStatuses: [{ restartCount: 0 }] })
  })
