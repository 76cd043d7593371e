/**
 * Conformance tests for the container lifecycle: start, probes, restarts and termination. Each test is named after the upstream test that
 * it follows.
 */
import t, { type Test } from 'tap'
import { until } from '../../support/cluster.js'
import {
  answersHttp,
  execute,
  isOver,
  isReady,
  isRoot,
  type Loose,
  overWebSocket,
  podsPath,
  type RealPods,
  shell,
  startRealPods,
} from '../../support/real-pods.js'

t.setTimeout(600_000)

const namespace = '/api/v1/namespaces/default'
const mergePatch = 'application/merge-patch+json'
const strategicPatch = 'application/strategic-merge-patch+json'
const statusOf = (pod: Loose, i = 0): Loose => pod.status.containerStatuses?.[i] ?? {}
const runs = (pod: Loose): boolean => pod.status.phase === 'Running' && statusOf(pod).started === true
const restarted = (pod: Loose): boolean => statusOf(pod).restartCount > 0
const saying = ({ api }: RealPods, name: string, text: string, container = '') =>
  until(`${name} says ${text}`, async () => {
    const log = await api.request('GET', `${podsPath}/${name}/log?container=${container}`)
    // An error message may contain the text too.
    return log.status === 200 && log.text.includes(text)
  })
const waits = 'trap "exit 0" TERM; sleep 3600 & wait'
let count = 0
const fresh = (what: string): string => `${what}-${++count}`

/** Runs the script in a container and returns its `terminated` state. */
async function ended(pods: RealPods, script: string, more: Loose = {}): Promise<Loose> {
  const name = fresh('ended')
  await pods.create(name, { restartPolicy: 'Never', containers: [shell(script, more)] })
  return statusOf(await pods.settled(name, 'over', isOver)).state.terminated
}
const fallback = { terminationMessagePolicy: 'FallbackToLogsOnError' }

/** Runs a container that fails only on its first start. Returns the Pod's phase and the restart count once `settled` holds. */
async function restarts(pods: RealPods, restartPolicy: string, settled: (pod: Loose) => boolean): Promise<[string, number]> {
  const name = fresh('restarts')
  const script = `[ -e /v/once ] || { touch /v/once; exit 1; }${restartPolicy === 'Always' ? `; ${waits}` : ''}`
  await pods.create(name, {
    restartPolicy,
    containers: [shell(script, { volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
    volumes: [{ name: 'v', emptyDir: {} }],
  })
  const pod = await pods.settled(name, 'settled', settled)
  return [pod.status.phase, statusOf(pod).restartCount]
}

/** Builds a Pod spec with two init containers and one app container. */
const initialized = (restartPolicy: string, first: string, then: string) => ({
  restartPolicy,
  initContainers: [shell(first, { name: 'init1' }), shell('true', { name: 'init2' })],
  containers: [shell(then)],
})
const initStates = ({ status }: Loose) => status.initContainerStatuses.map(({ state }: Loose) => state.terminated?.exitCode)

/** A container that serves HTTP and gRPC health checks, and logs "three times" at the third request. */
const server = (status: string): Loose => ({
  name: 'c',
  image: 'node',
  command: [
    'node',
    '-e',
    `let n = 0
    const asked = (url) => { console.log(url); if (++n === 3) console.log('three times') }
    require('node:http').createServer((q, r) => { asked(q.url); r.writeHead(${status}).end() }).listen(8080)
    require('node:http2').createServer().on('stream', (s, h) => {
      asked(h[':path'])
      s.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true })
      s.on('wantTrailers', () => s.sendTrailers({ 'grpc-status': '0' })).end(Buffer.from([0, 0, 0, 0, 2, 8, 1]))
    }).listen(5000)
    process.on('SIGTERM', () => process.exit(0))`,
  ],
})
const period = { periodSeconds: 1, failureThreshold: 1, initialDelaySeconds: 1 }

/**
 * Builds a liveness probe that restarts the container on its first failure. A startup probe delays it until the container has responded
 * once, and the long timeout allows for a loaded machine.
 */
const strict = (livenessProbe: Loose): Loose => {
  const probe = { ...period, timeoutSeconds: 30, ...livenessProbe }
  return { livenessProbe: probe, startupProbe: { ...probe, failureThreshold: 120 } }
}

/** Checks that a container with a passing liveness probe is not restarted. */
async function lives(t: Test, pods: RealPods, livenessProbe: Loose, container = server('200')): Promise<void> {
  const name = fresh('lives')
  await pods.create(name, { containers: [{ ...container, ...strict(livenessProbe) }] })
  await saying(pods, name, 'three times')
  t.equal(statusOf(await pods.settled(name, 'there', runs)).restartCount, 0)
}
/** Checks that a container with a failing liveness probe is restarted. */
async function dies(t: Test, pods: RealPods, livenessProbe: Loose, container: Loose): Promise<void> {
  const name = fresh('dies')
  await pods.create(name, { containers: [{ ...container, livenessProbe: { ...period, ...livenessProbe } }] })
  t.equal(statusOf(await pods.settled(name, 'restarted', restarted)).restartCount, 1)
}
/** An exec probe that reads /tmp/health. It also appends a line to /tmp/asked, so that the container can count the probes. */
const probed = { exec: { command: ['sh', '-c', 'echo >> /tmp/asked; cat /tmp/health'] } }
const healthy = 'touch /tmp/health; until [ $(cat /tmp/asked 2>/dev/null | wc -l) -ge 3 ]; do sleep 0.1; done; echo three times'

/** Checks that a lifecycle hook runs: the hook sends a request to a server in another Pod, which logs it. */
async function hooked(t: Test, pods: RealPods, when: 'postStart' | 'preStop', how: 'exec' | 'http'): Promise<void> {
  const [name, path] = [fresh('hooked'), `/${when}-${how}`]
  await pods.create(`${name}-server`, { containers: [{ ...server('200'), readinessProbe: answersHttp }] })
  const { podIP } = (await pods.settled(`${name}-server`, 'ready', isReady)).status
  const exec = { command: ['node', '-e', `require('node:http').get('http://${podIP}:8080${path}')`] }
  const handler = how === 'exec' ? { exec } : { httpGet: { host: podIP, port: 8080, path } }
  await pods.create(name, { terminationGracePeriodSeconds: 30, containers: [shell(waits, { lifecycle: { [when]: handler } })] })
  await pods.settled(name, 'running', runs)
  if (when === 'preStop') {
    t.notMatch(await pods.logs(`${name}-server`), path, 'the hook does not run before the Pod is deleted')
    await pods.remove(name)
  }
  t.ok(await saying(pods, `${name}-server`, path))
}

/** Checks that mounted volumes reflect the creation, update and deletion of their ConfigMaps or Secrets. */
async function follows(
  t: Test,
  { must, create, ...pods }: RealPods,
  resource: 'configmaps' | 'secrets',
  isProjected: boolean,
): Promise<void> {
  const name = fresh('follows')
  const text = (value: string) => (resource === 'secrets' ? Buffer.from(value).toString('base64') : value)
  const kind = resource === 'secrets' ? 'secret' : 'configMap'
  const volume = (object: string) => {
    const source = { [kind === 'secret' && !isProjected ? 'secretName' : 'name']: object, optional: true }
    return { name: object, ...(isProjected ? { projected: { sources: [{ [kind]: source }] } } : { [kind]: source }) }
  }
  const objects = ['create', 'update', 'delete'].map((what) => `${name}-${what}`)
  const [toCreate = '', toUpdate = '', toDelete = ''] = objects
  const make = (object: string) =>
    must(201, 'POST', `${namespace}/${resource}`, { metadata: { name: object }, data: { key: text('value-1') } })
  await make(toUpdate)
  await make(toDelete)
  const script =
    'while :; do for d in /v/*; do echo $(basename $d):$(cat $d/key 2>/dev/null || echo none); done | tr "\\n" " "; echo; sleep 0.5; done'
  const volumeMounts = objects.map((object) => ({ name: object, mountPath: `/v/${object}` }))
  await create(name, { containers: [shell(script, { volumeMounts })], volumes: objects.map(volume) })
  const last = async () => (await pods.logs(name)).trimEnd().split('\n').at(-1)?.trim()
  t.ok(await until('as they were', async () => (await last()) === `${toCreate}:none ${toDelete}:value-1 ${toUpdate}:value-1`))
  await make(toCreate)
  await must(200, 'PATCH', `${namespace}/${resource}/${toUpdate}`, { data: { key: text('value-2') } }, mergePatch)
  await must(200, 'DELETE', `${namespace}/${resource}/${toDelete}`)
  t.ok(await until('as they are now', async () => (await last()) === `${toCreate}:value-1 ${toDelete}:none ${toUpdate}:value-2`))
}

/** Checks that a downward API volume exposes the Pod's labels or annotations and reflects a change to them. */
async function followsPod(
  t: Test,
  { must, create, ...pods }: RealPods,
  field: 'labels' | 'annotations',
  isProjected: boolean,
): Promise<void> {
  const name = fresh('metadata')
  const downwardAPI = { items: [{ path: 'it', fieldRef: { fieldPath: `metadata.${field}` } }] }
  await create(
    name,
    {
      containers: [shell('while :; do cat /v/it; echo; sleep 0.5; done', { volumeMounts: [{ name: 'v', mountPath: '/v' }] })],
      volumes: [{ name: 'v', ...(isProjected ? { projected: { sources: [{ downwardAPI }] } } : { downwardAPI }) }],
    },
    { [field]: { key: 'value-1' } },
  )
  await saying({ ...pods, must, create }, name, 'key="value-1"')
  await must(200, 'PATCH', `${podsPath}/${name}`, { metadata: { [field]: { key: 'value-2' } } }, mergePatch)
  t.ok(await saying({ ...pods, must, create }, name, 'key="value-2"'))
}

/** Builds a Pod spec that mounts the subpath named by the Pod's `where` annotation. */
const expanded = (script: string): Loose => ({
  containers: [
    shell(script, {
      env: [{ name: 'WHERE', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['where']" } } }],
      volumeMounts: [
        { name: 'v', mountPath: '/at', subPathExpr: '$(WHERE)' },
        { name: 'v', mountPath: '/v' },
      ],
    }),
  ],
  volumes: [{ name: 'v', emptyDir: {} }],
})
async function refusesSubPath(t: Test, { create, settled }: RealPods, where: string): Promise<void> {
  const name = fresh('refused')
  await create(name, expanded(waits), { annotations: { where } })
  const pod = await settled(name, 'refused', (one) => statusOf(one).state?.waiting?.reason === 'CreateContainerConfigError')
  t.notOk(statusOf(pod).started)
}

const tests: Readonly<Record<string, (t: Test, pods: RealPods) => Promise<void>>> = {
  'Container Runtime, TerminationMessage, from log output of succeeding container': async (t, pods) =>
    void t.notOk((await ended(pods, 'echo DONE', fallback)).message),
  'Container Runtime, TerminationMessage, from file of succeeding container': async (t, pods) =>
    void t.equal((await ended(pods, 'printf OK > /dev/termination-log; echo DONE', fallback)).message, 'OK'),
  "Container Runtime, TerminationMessage, from container's log output of failing container": async (t, pods) =>
    void t.match(await ended(pods, 'printf DONE; exit 1', fallback), { message: 'DONE', exitCode: 1, reason: 'Error' }),
  'a long termination message keeps its last 4 KiB': async (t, pods) =>
    void t.match((await ended(pods, 'seq 2000 > /dev/termination-log')).message, /^[\d\n]{4091}2000\n$/),
  'Container Runtime, TerminationMessagePath, non-root user and non-default path': async (t, pods) => {
    const own = { terminationMessagePath: '/dev/termination-custom-log', securityContext: isRoot ? { runAsUser: 1000 } : {} }
    t.equal((await ended(pods, 'printf DONE > /dev/termination-custom-log', own)).message, 'DONE')
  },
  'Container Runtime, Restart Policy, Pod Phases': async (t, pods) => {
    t.same(await restarts(pods, 'Always', (pod) => restarted(pod) && isReady(pod)), ['Running', 1])
    t.same(await restarts(pods, 'OnFailure', isOver), ['Succeeded', 1])
    t.same(await restarts(pods, 'Never', isOver), ['Failed', 0])
  },
  'Kubelet, failed pod, terminated reason': async (t, pods) => void t.equal((await ended(pods, 'false')).reason, 'Error'),
  'Kubelet, failed pod, delete': async (t, pods) => {
    await pods.create('failed', { restartPolicy: 'Never', containers: [shell('false')] })
    await pods.settled('failed', 'over', isOver)
    await pods.remove('failed')
    t.ok(await until('it is gone', async () => (await pods.api.request('GET', `${podsPath}/failed`)).status === 404))
  },

  'init-container-starts-app-restartnever-pod': async (t, pods) => {
    await pods.create('init-never', initialized('Never', 'true', 'true'))
    const pod = await pods.settled('init-never', 'over', isOver)
    t.same([pod.status.phase, ...initStates(pod), statusOf(pod).state.terminated.exitCode], ['Succeeded', 0, 0, 0])
  },
  'init-container-starts-app-restartalways-pod': async (t, pods) => {
    await pods.create('init-always', initialized('Always', 'true', waits))
    t.same(initStates(await pods.settled('init-always', 'ready', isReady)), [0, 0])
  },
  'init-container-fails-stops-app-restartnever-pod': async (t, pods) => {
    await pods.create('init-fails', initialized('Never', 'false', 'true'))
    const pod = await pods.settled('init-fails', 'over', isOver)
    t.same([pod.status.phase, initStates(pod)[0], statusOf(pod).state.waiting?.reason], ['Failed', 1, 'PodInitializing'])
  },
  'init-container-fails-stops-app-restartalways-pod': async (t, pods) => {
    await pods.create('init-again', initialized('Always', 'false', waits))
    const pod = await pods.settled('init-again', 'tried thrice', ({ status }) => status.initContainerStatuses?.[0].restartCount >= 2)
    t.match(pod.status, { phase: 'Pending', containerStatuses: [{ restartCount: 0, state: { waiting: { reason: 'PodInitializing' } } }] })
  },

  'Pod liveness probe, using http endpoint, failure': (t, pods) => lives(t, pods, { httpGet: { path: '/', port: 8080 } }),
  'Pod liveness probe, using grpc call, success': (t, pods) => lives(t, pods, { grpc: { port: 5000 } }),
  'Pod liveness probe, using local file, no restart': (t, pods) => lives(t, pods, probed, shell(`${healthy}; ${waits}`)),
  'Pod liveness probe, using tcp socket, no restart': async (t, pods) => {
    // The server responds with HTTP errors, but its socket accepts connections.
    await pods.create('tcp', {
      containers: [
        {
          ...server('500'),
          ...strict({ tcpSocket: { port: 8080 } }),
          readinessProbe: { ...period, httpGet: { port: 8080 } },
        },
      ],
    })
    await saying(pods, 'tcp', 'three times')
    t.equal(statusOf(await pods.settled('tcp', 'there', runs)).restartCount, 0)
  },
  'Pod liveness probe, using http endpoint, restart': (t, pods) =>
    dies(t, pods, { httpGet: { path: '/healthz', port: 8080 } }, server('n < 3 ? 200 : 500')),
  'Pod liveness probe, using http endpoint, multiple restarts (slow)': async (t, pods) => {
    const livenessProbe = { ...period, httpGet: { path: '/healthz', port: 8080 } }
    await pods.create('again', { containers: [{ ...server('n < 3 ? 200 : 500'), livenessProbe }] })
    // The restart backoff doubles each time, so this takes more than a minute.
    for (let count = 1; count <= 5; count++) {
      const pod = await pods.settled('again', `restarted ${count} times`, (one) => statusOf(one).restartCount >= count)
      t.equal(statusOf(pod).restartCount, count)
    }
  },
  'Pod liveness probe, using grpc call, failure': (t, pods) => dies(t, pods, { grpc: { port: 2333 } }, server('200')),
  'Pod liveness probe, using local file, restart': (t, pods) => dies(t, pods, probed, shell(`${healthy}; rm /tmp/health; ${waits}`)),
  'Pod readiness probe, with initial delay': async (t, pods) => {
    await pods.create('delayed', {
      containers: [{ ...server('200'), readinessProbe: { httpGet: { port: 8080 }, initialDelaySeconds: 4, periodSeconds: 1 } }],
    })
    const pod = await pods.settled('delayed', 'ready', isReady)
    const at = Date.parse(pod.status.conditions.find(({ type }: Loose) => type === 'Ready').lastTransitionTime)
    // API timestamps have a resolution of one second.
    t.ok(at - Date.parse(statusOf(pod).state.running.startedAt) >= 3_000)
    t.equal(statusOf(pod).restartCount, 0)
  },
  'Pod readiness probe, failure': async (t, pods) => {
    await pods.create('unready', { containers: [{ ...server('500'), readinessProbe: { ...period, httpGet: { port: 8080 } } }] })
    await saying(pods, 'unready', 'three times')
    const pod = await pods.settled('unready', 'there', runs)
    t.notOk(isReady(pod))
    t.equal(statusOf(pod).restartCount, 0)
  },

  'Pod Lifecycle, post start exec hook': (t, pods) => hooked(t, pods, 'postStart', 'exec'),
  'Pod Lifecycle, post start http hook': (t, pods) => hooked(t, pods, 'postStart', 'http'),
  'Pod Lifecycle, prestop exec hook': (t, pods) => hooked(t, pods, 'preStop', 'exec'),
  'Pod Lifecycle, prestop http hook': (t, pods) => hooked(t, pods, 'preStop', 'http'),
  'Pods, prestop hook': (t, pods) => hooked(t, pods, 'preStop', 'exec'),

  'Pods, remote command execution over websocket': async (t, pods) => {
    await pods.create('sockets-exec', { containers: [shell(waits)] })
    await pods.settled('sockets-exec', 'running', runs)
    for (const offered of ['v5.channel.k8s.io', 'v4.channel.k8s.io', 'channel.k8s.io']) {
      const script = 'echo remote; echo execution >&2; exit 3'
      const { protocol, stdout, stderr, error } = await execute(pods, 'sockets-exec', ['sh', '-c', script], { offered })
      t.same([protocol, stdout, stderr], [offered, 'remote\n', 'execution\n'])
      if (offered === 'channel.k8s.io') t.match(error, /exit code 3$/, 'before v4 the error is text')
      else t.match(JSON.parse(error), { status: 'Failure', details: { causes: [{ reason: 'ExitCode', message: '3' }] } })
    }
  },
  'Pods, logs from websockets': async (t, pods) => {
    await pods.create('sockets-logs', { restartPolicy: 'Never', containers: [shell('echo container is alive')] })
    await pods.settled('sockets-logs', 'over', isOver)
    const { protocol, messages } = await overWebSocket(pods, 'sockets-logs/log?container=c', 'binary.k8s.io')
    t.same([protocol, Buffer.concat(messages).toString()], ['binary.k8s.io', 'container is alive\n'])
  },

  'Ephemeral Container Creation': async (t, pods) => {
    await pods.create('ephemeral', { containers: [shell(waits)] })
    await pods.settled('ephemeral', 'running', runs)
    const add = (name: string) =>
      pods.must(
        200,
        'PATCH',
        `${podsPath}/ephemeral/ephemeralcontainers`,
        { spec: { ephemeralContainers: [shell(`echo polo; ${waits}`, { name })] } },
        strategicPatch,
      )
    await add('debugger')
    await saying(pods, 'ephemeral', 'polo', 'debugger')
    await t.test('Ephemeral Container, update ephemeral containers', async (t) => {
      t.equal((await pods.must(200, 'GET', `${podsPath}/ephemeral`)).spec.ephemeralContainers.length, 1)
      await add('debugger2')
      await saying(pods, 'ephemeral', 'polo', 'debugger2')
      t.equal((await pods.must(200, 'GET', `${podsPath}/ephemeral`)).spec.ephemeralContainers.length, 2)
    })
  },
  'EmptyDir, Shared volumes between containers': async (t, pods) => {
    const volumeMounts = [{ name: 'v', mountPath: '/v' }]
    await pods.create('shared', {
      containers: [
        shell(`until cat /v/it 2>/dev/null; do sleep 0.1; done; ${waits}`, { volumeMounts }),
        shell(`echo Hello > /v/it; ${waits}`, { name: 'sub', volumeMounts }),
      ],
      volumes: [{ name: 'v', emptyDir: {} }],
    })
    t.ok(await saying(pods, 'shared', 'Hello', 'c'))
  },
  'EmptyDir Wrapper Volume, ConfigMap volumes, no race': async (t, pods) => {
    const names = Array.from({ length: 50 }, (_, i) => `racey-${i}`)
    for (const name of names) await pods.must(201, 'POST', `${namespace}/configmaps`, { metadata: { name }, data: { key: name } })
    const volumes = names.map((name) => ({ name, configMap: { name } }))
    const container = shell('cat /v/*/key | wc -c', { volumeMounts: names.map((name) => ({ name, mountPath: `/v/${name}` })) })
    const wanted = String(names.join('').length)
    const replicas = Array.from({ length: 5 }, (_, i) => `replica-${i}`)
    await Promise.all(replicas.map((name) => pods.create(name, { restartPolicy: 'Never', containers: [container], volumes })))
    for (const name of replicas) t.equal((await pods.settled(name, 'over', isOver)) && (await pods.logs(name)).trim(), wanted)
  },

  'VolumeSubpathEnvExpansion, subpath with absolute path': (t, pods) => refusesSubPath(t, pods, '/tmp'),
  'VolumeSubpathEnvExpansion, subpath with backticks': (t, pods) => refusesSubPath(t, pods, '..'),
  'VolumeSubpathEnvExpansion, subpath ready from failed state': async (t, pods) => {
    await pods.create('mended', expanded(waits), { annotations: { where: '/tmp' } })
    await pods.settled('mended', 'refused', (one) => statusOf(one).state?.waiting?.reason === 'CreateContainerConfigError')
    await pods.must(200, 'PATCH', `${podsPath}/mended`, { metadata: { annotations: { where: 'here' } } }, mergePatch)
    t.ok(await pods.settled('mended', 'ready', isReady))
  },
  'VolumeSubpathEnvExpansion, subpath test writes': async (t, pods) => {
    await pods.create('writes', expanded(`echo it > /at/file; cat /v/here/file; ${waits}`), { annotations: { where: 'here' } })
    t.ok(await saying(pods, 'writes', 'it'))
    // The annotation that the subpath was expanded from can change before the volume is torn down.
    await pods.must(200, 'PATCH', `${podsPath}/writes`, { metadata: { annotations: { where: 'there' } } }, mergePatch)
    await pods.remove('writes')
    t.ok(await until('it is gone', async () => (await pods.api.request('GET', `${podsPath}/writes`)).status === 404))
  },
  'Kubelet, managed etc hosts': async (t, pods) => {
    const tells = `grep -c "^# Kubernetes-managed hosts file[.]" /etc/hosts; ${waits}`
    const mounted = { name: 'own', volumeMounts: [{ name: 'hosts', mountPath: '/etc/hosts' }] }
    const volumes = [{ name: 'hosts', hostPath: { path: '/etc/hosts', type: 'File' } }]
    await pods.create('hosts', { containers: [shell(tells), shell(tells, mounted)], volumes })
    await pods.create('host-network', { hostNetwork: true, containers: [shell(tells)] })
    t.ok(await saying(pods, 'hosts', '1', 'c'))
    t.ok(await saying(pods, 'hosts', '0', 'own'))
    t.ok(await saying(pods, 'host-network', '0'))
  },

  'ConfigMap Volume, create, update and delete': (t, pods) => follows(t, pods, 'configmaps', false),
  'ConfigMap Volume, update': (t, pods) => follows(t, pods, 'configmaps', false),
  'Secrets Volume, create, update and delete': (t, pods) => follows(t, pods, 'secrets', false),
  'Projected Volume, ConfigMap, create, update and delete': (t, pods) => follows(t, pods, 'configmaps', true),
  'Projected Volume, ConfigMap, update': (t, pods) => follows(t, pods, 'configmaps', true),
  'Projected Volume, Secrets, create, update delete': (t, pods) => follows(t, pods, 'secrets', true),
  'DownwardAPI volume, update label': (t, pods) => followsPod(t, pods, 'labels', false),
  'DownwardAPI volume, update annotations': (t, pods) => followsPod(t, pods, 'annotations', false),
  'Projected Volume, DownwardAPI, update labels': (t, pods) => followsPod(t, pods, 'labels', true),
  'Projected Volume, DownwardAPI, update annotation': (t, pods) => followsPod(t, pods, 'annotations', true),
}

/** Deletes a test's Pods when it ends, so that their probes and loops do not keep running until the slowest test finishes. */
function removingAfter(t: Test, pods: RealPods): RealPods {
  const create: RealPods['create'] = (name, ...rest) => {
    t.teardown(() => pods.api.request('DELETE', `${podsPath}/${name}`))
    return pods.create(name, ...rest)
  }
  return { ...pods, create }
}

t.test('container lifecycle', async (t) => {
  const pods = await startRealPods(t)
  if (!pods.hasNamespaces) {
    t.plan(0, 'containers have no files of their own here')
    return
  }
  // These tests mostly wait, so many can run in parallel.
  t.jobs = 16
  await Promise.all(Object.entries(tests).map(([title, run]) => t.test(title, { buffered: true }, (t) => run(t, removingAfter(t, pods)))))
})
