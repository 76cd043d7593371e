/**
 * Conformance tests for what a container sees: its environment, arguments, volumes, files and user. Each Pod prints the value under test
 * and exits. Each test is named after the upstream test that it follows.
 */
import { existsSync } from 'node:fs'
import t from 'tap'
import { probeLevel } from '../../../src/kubernetes/node/runtime/drivers/process/level.js'
import { isOver, isRoot, type Loose, shell, startRealPods } from '../../support/real-pods.js'

t.setTimeout(600_000)

/** A test case: the script that a Pod runs and its expected output. */
interface Printing {
  readonly run: string
  readonly prints: string | RegExp
  readonly container?: Loose
  readonly spec?: Loose
}

const data = { 'data-1': 'value-1', 'data-2': 'value-2' }
const base64 = (text: string): string => Buffer.from(text).toString('base64')
const secretData = Object.fromEntries(Object.entries(data).map(([key, value]) => [key, base64(value)]))

const fromKey = (kind: 'configMapKeyRef' | 'secretKeyRef') => ({ name: 'ONE', valueFrom: { [kind]: { name: 'data', key: 'data-1' } } })
const fromField = (name: string, fieldPath: string) => ({ name, valueFrom: { fieldRef: { fieldPath } } })
const fromResource = (name: string, resource: string) => ({ name, valueFrom: { resourceFieldRef: { resource } } })
const resources = { requests: { cpu: '250m', memory: '32Mi' }, limits: { cpu: '1250m', memory: '64Mi' } }

/** Builds a case whose container has these environment variables. */
const environment = (run: string, prints: string | RegExp, env: Loose[], container: Loose = {}): Printing => ({
  run,
  prints,
  container: { env, ...container },
})
const hasBash = existsSync('/bin/bash') && probeLevel(t.testdir()).root === 'overlay'

/**
 * Builds a case that imports all keys of an object with `envFrom`. Only bash passes such variable names on to child processes, so without
 * bash `env` runs directly. A prefix may contain any printable character except "=".
 */
const everyKey = (kind: 'configMapRef' | 'secretRef', prints: RegExp, ...prefixes: string[]): Printing => ({
  run: '',
  prints,
  container: {
    command: hasBash ? ['sh', '-c', 'env'] : ['env'],
    envFrom: prefixes.map((prefix) => ({ prefix, [kind]: { name: 'data' } })),
  },
})
/** Matches output that contains all these lines, in any order. */
const lines = (...all: string[]) => new RegExp(`^${all.map((line) => `(?=(.*\\n)*${line}\\n)`).join('')}`)
const unprefixed = lines('data-1=value-1', 'data-2=value-2')
const prefixed = lines('p-data-1=value-1', '1data-1=value-1', '#@data-1=value-1')

const user = { runAsUser: 1000 }
const grouped = { ...user, fsGroup: 1001 }

/** Builds a case that prints the mode and then the content of a file in a volume. */
const reads = (volume: Loose, { file = 'data-1', mode = '-rw-r--r--', text = 'value-1', spec = {} }: Loose = {}): Printing => ({
  run: `stat -Lc %A /v/${file}; cat /v/${file}`,
  prints: `${mode}\n${text}`,
  container: { volumeMounts: [{ name: 'v', mountPath: '/v' }], resources },
  spec: { volumes: [{ name: 'v', ...volume }], ...spec },
})
const configMap = (more: Loose = {}) => ({ configMap: { name: 'data', ...more } })
const secret = (more: Loose = {}) => ({ secret: { secretName: 'data', ...more } })
const projected = (kind: 'configMap' | 'secret', { defaultMode, ...more }: Loose = {}) => ({
  projected: { sources: [{ [kind]: { name: 'data', ...more } }], ...(defaultMode && { defaultMode }) },
})
const mapped = (more: Loose = {}) => ({ items: [{ key: 'data-2', path: 'path/to/data-2', ...more }] })
const atPath = { file: 'path/to/data-2', text: 'value-2' }
/** Builds a case that mounts the same volume source at two paths. */
const twice = (volume: Loose): Printing => ({
  run: 'cat /a/data-1 /b/data-1',
  prints: 'value-1value-1',
  container: {
    volumeMounts: [
      { name: 'a', mountPath: '/a' },
      { name: 'b', mountPath: '/b' },
    ],
  },
  spec: {
    volumes: [
      { name: 'a', ...volume },
      { name: 'b', ...volume },
    ],
  },
})

const file = (path: string, source: Loose, more: Loose = {}) => ({ path, ...source, ...more })
const nameOfPod = { fieldRef: { fieldPath: 'metadata.name' } }
const resource = (of: string, divisor = '1') => ({ resourceFieldRef: { containerName: 'c', resource: of, divisor } })
/** Builds a case that reads one downward API file, from a downwardAPI volume or a projected volume. */
const downward = (
  isProjected: boolean,
  source: Loose,
  text: string | RegExp,
  { mode = '-rw-r--r--', more = {}, defaultMode }: Loose = {},
): Printing => {
  const api = { items: [file('it', source, more)] }
  const given = defaultMode ? { defaultMode } : {}
  const volume = isProjected ? { projected: { sources: [{ downwardAPI: api }], ...given } } : { downwardAPI: { ...api, ...given } }
  const printing = reads(volume, { file: 'it', mode, text: '' })
  return { ...printing, prints: typeof text === 'string' ? `${mode}\n${text}` : text }
}
/** Builds a case for a container without limits, to which the downward API reports the node's allocatable resources. */
const unlimited = (isProjected: boolean, of: string): Printing => {
  const printing = downward(isProjected, resource(of), /\n[1-9]\d*$/)
  return { ...printing, container: { ...printing.container, resources: {} } }
}

/** Builds a case that writes a file with this mode to an emptyDir. */
const empty = (mode: string, text: string, as: Loose = {}): Printing => ({
  run: `echo it > /v/f && chmod ${mode} /v/f && stat -c %A /v/f && cat /v/f`,
  prints: `${text}\nit\n`,
  container: { volumeMounts: [{ name: 'v', mountPath: '/v' }] },
  spec: { volumes: [{ name: 'v', emptyDir: {} }], securityContext: as },
})
/** Like `empty`, with `medium: Memory`. */
const inMemory = (mode: string, text: string, as: Loose = {}): Printing => {
  const printing = empty(mode, text, as)
  return {
    ...printing,
    run: `stat -f -c %T /v; ${printing.run}`,
    prints: `tmpfs\n${printing.prints}`,
    spec: { ...printing.spec, volumes: [{ name: 'v', emptyDir: { medium: 'Memory' } }] },
  }
}

/** Builds a case that mounts one file of a volume with `subPath`. */
const below = (volume: Loose, subPath: string, text: string, mountPath = '/v'): Printing => ({
  run: `cat ${mountPath}`,
  prints: text,
  container: { volumeMounts: [{ name: 'v', mountPath, subPath }] },
  spec: { volumes: [{ name: 'v', ...volume }] },
})

const printed: Readonly<Record<string, () => Printing>> = {
  'ConfigMap, from environment field': () => environment('echo $ONE', 'value-1\n', [fromKey('configMapKeyRef')]),
  'ConfigMap, from environment field with various prefixes': () => everyKey('configMapRef', prefixed, 'p-', '1', '#@'),
  'ConfigMap, from environment variables': () => everyKey('configMapRef', unprefixed, ''),
  'Secrets, pod environment field': () => environment('echo $ONE', 'value-1\n', [fromKey('secretKeyRef')]),
  'Secrets, pod environment from source': () => everyKey('secretRef', unprefixed, ''),
  'Secrets, pod environment from source, with various prefixes': () => everyKey('secretRef', prefixed, 'p-', '1', '#@'),
  'DownwardAPI, environment for CPU and memory limits and requests': () =>
    environment(
      'echo $A $B $C $D',
      '2 67108864 1 33554432\n',
      [
        fromResource('A', 'limits.cpu'),
        fromResource('B', 'limits.memory'),
        fromResource('C', 'requests.cpu'),
        fromResource('D', 'requests.memory'),
      ],
      { resources },
    ),
  'DownwardAPI, environment for default CPU and memory limits and requests': () =>
    environment('echo $A $B', /^[1-9]\d* [1-9]\d*\n$/, [fromResource('A', 'limits.cpu'), fromResource('B', 'limits.memory')]),
  'DownwardAPI, environment for host ip': () => environment('echo $IP', /^[\d.]+\n$/, [fromField('IP', 'status.hostIP')]),
  'DownwardAPI, environment for hostIPs': () => environment('echo $IPS', /^[\d.]+\n$/, [fromField('IPS', 'status.hostIPs')]),
  'DownwardAPI, environment for Pod UID': () =>
    environment('echo $ID', /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}\n$/, [fromField('ID', 'metadata.uid')]),
  'DownwardAPI, environment for name, namespace and ip': () =>
    environment('echo $NAME $SPACE $IP', /^p-\d+ default [\d.]+\n$/, [
      fromField('NAME', 'metadata.name'),
      fromField('SPACE', 'metadata.namespace'),
      fromField('IP', 'status.podIP'),
    ]),
  'Environment variables, expansion': () =>
    environment('echo "$BOTH"', 'foo-value;;bar-value\n', [
      { name: 'FOO', value: 'foo-value' },
      { name: 'BAR', value: 'bar-value' },
      { name: 'BOTH', value: '$(FOO);;$(BAR)' },
    ]),
  'Environment variables, command expansion': () =>
    environment('', 'test-value\n', [{ name: 'TEST', value: 'test-value' }], { command: ['sh', '-c', 'TEST=wrong echo "$(TEST)"'] }),
  'Environment variables, command argument expansion': () =>
    environment('', 'test-value\n', [{ name: 'TEST', value: 'test-value' }], {
      command: ['sh', '-c'],
      args: ['TEST=wrong echo "$(TEST)"'],
    }),

  'Containers, without command and arguments': () => ({
    run: '',
    prints: /^\s*Hello/,
    container: { image: 'hello-world', command: undefined },
  }),
  'Containers, with arguments': () => ({
    run: '',
    prints: /entrypoint-tester.*override.*arguments/s,
    container: { image: 'agnhost', command: undefined, args: ['entrypoint-tester', 'override', 'arguments'] },
  }),
  'Containers, with command': () => ({ run: '', prints: 'overridden\n', container: { command: ['echo', 'overridden'] } }),
  'Containers, with command and arguments': () => ({ run: '', prints: 'a b\n', container: { command: ['echo'], args: ['a', 'b'] } }),

  'Kubelet, log output, default': () => ({ run: 'echo out; echo err >&2', prints: /^(out\nerr|err\nout)\n$/ }),
  'Kubelet, hostAliases': () => ({
    run: 'cat /etc/hosts',
    prints: /^123\.45\.67\.89\tfoo\tbar$/m,
    spec: { hostAliases: [{ ip: '123.45.67.89', hostnames: ['foo', 'bar'] }] },
  }),
  'Kubelet, pod with read only root file system': () => ({
    run: '(echo test > /file) 2>/dev/null || echo refused',
    prints: 'refused\n',
    container: { securityContext: { readOnlyRootFilesystem: true } },
  }),
  'Security Context, readOnlyRootFilesystem=false.': () => ({
    run: 'touch checkfile && echo written',
    prints: 'written\n',
    container: { securityContext: { readOnlyRootFilesystem: false } },
  }),
  'Security Context, privileged=false.': () => ({
    run: 'ip link add dummy0 type dummy 2>/dev/null || echo refused',
    prints: 'refused\n',
    container: { securityContext: { privileged: false } },
  }),
  'Security Context, runAsUser=65534': () => ({ run: 'id -u', prints: '65534\n', container: { securityContext: { runAsUser: 65534 } } }),
  'Security Context, allowPrivilegeEscalation=false.': () => ({
    run: 'id -u; grep NoNewPrivs /proc/self/status',
    prints: /^1000\nNoNewPrivs:\t1\n$/,
    container: { securityContext: { runAsUser: 1000, allowPrivilegeEscalation: false } },
  }),
  'Security Context, test RunAsGroup at container level': () => ({
    run: 'id -u; id -g',
    prints: '1001\n2002\n',
    container: { securityContext: { runAsUser: 1001, runAsGroup: 2002 } },
  }),
  'Security Context, test RunAsGroup at pod level': () => ({
    run: 'id -u; id -g',
    prints: '1001\n2002\n',
    spec: { securityContext: { runAsUser: 1001, runAsGroup: 2002 } },
  }),

  'Image Volume': () => ({
    run: 'cmp /image/etc/os-release /etc/os-release && echo same; ls /image/tmp; (echo it > /image/it) 2>/dev/null || echo refused',
    prints: 'same\nrefused\n',
    container: { volumeMounts: [{ name: 'v', mountPath: '/image' }] },
    spec: { volumes: [{ name: 'v', image: { reference: 'alpine', pullPolicy: 'Always' } }] },
  }),
  'Sysctl, test sysctls': () => ({
    run: 'cat /proc/sys/kernel/shm_rmid_forced',
    prints: '1\n',
    spec: { securityContext: { sysctls: [{ name: 'kernel.shm_rmid_forced', value: '1' }] } },
  }),

  'ConfigMap Volume, without mapping': () => reads(configMap()),
  'ConfigMap Volume, without mapping, non-root user': () => reads(configMap(), { spec: { securityContext: user } }),
  'ConfigMap Volume, without mapping, volume mode set': () => reads(configMap({ defaultMode: 0o400 }), { mode: '-r--------' }),
  'ConfigMap Volume, with mapping': () => reads(configMap(mapped()), atPath),
  'ConfigMap Volume, with mapping, volume mode set': () => reads(configMap(mapped({ mode: 0o400 })), { ...atPath, mode: '-r--------' }),
  'ConfigMap Volume, with mapping, non-root user': () => reads(configMap(mapped()), { ...atPath, spec: { securityContext: user } }),
  'ConfigMap Volume, multiple volume maps': () => twice(configMap()),
  'ConfigMap Volume, text data, binary data': () => ({
    ...reads({ configMap: { name: 'binary' } }),
    run: 'cat /v/text; od -An -tx1 /v/dump | tr -d " "',
    prints: 'value-1deadbeef\n',
  }),
  'Secrets Volume, default': () => reads(secret()),
  'Secrets Volume, volume mode default, secret with same name in different namespace': () => reads(secret()),
  'Secrets Volume, volume mode 0400': () => reads(secret({ defaultMode: 0o400 }), { mode: '-r--------' }),
  'Secrets Volume, volume mode 0440, fsGroup 1001 and uid 1000': () =>
    reads(secret({ defaultMode: 0o440 }), { mode: '-r--r-----', spec: { securityContext: grouped } }),
  'Secrets Volume, mapping': () => reads(secret(mapped()), atPath),
  'Secrets Volume, mapping, volume mode 0400': () => reads(secret(mapped({ mode: 0o400 })), { ...atPath, mode: '-r--------' }),
  'Secrets Volume, mapping multiple volume paths': () => twice(secret()),
  'Projected Volume, ConfigMap, volume mode default': () => reads(projected('configMap')),
  'Projected Volume, ConfigMap, non-root user': () => reads(projected('configMap'), { spec: { securityContext: user } }),
  'Projected Volume, ConfigMap, volume mode 0400': () => reads(projected('configMap', { defaultMode: 0o400 }), { mode: '-r--------' }),
  'Projected Volume, ConfigMap, mapped': () => reads(projected('configMap', mapped()), atPath),
  'Projected Volume, ConfigMap, mapped, volume mode 0400': () =>
    reads(projected('configMap', mapped({ mode: 0o400 })), { ...atPath, mode: '-r--------' }),
  'Projected Volume, ConfigMap, mapped, non-root user': () =>
    reads(projected('configMap', mapped()), { ...atPath, spec: { securityContext: user } }),
  'Projected Volume, ConfigMap, multiple volume paths': () => twice(projected('configMap')),
  'Projected Volume, Secrets, volume mode default': () => reads(projected('secret')),
  'Project Volume, Secrets, non-root, custom fsGroup': () =>
    reads(projected('secret', { defaultMode: 0o440 }), { mode: '-r--r-----', spec: { securityContext: grouped } }),
  'Projected Volume, Secrets, volume mode 0400': () => reads(projected('secret', { defaultMode: 0o400 }), { mode: '-r--------' }),
  'Projected Volume, Secrets, mapped': () => reads(projected('secret', mapped()), atPath),
  'Projected Volume, Secrets, mapped, volume mode 0400': () =>
    reads(projected('secret', mapped({ mode: 0o400 })), { ...atPath, mode: '-r--------' }),
  'Projected Volume, Secrets, mapped, multiple paths': () => twice(projected('secret')),
  'Projected Volume, multiple projections': () => ({
    ...reads({
      projected: {
        sources: [
          { secret: { name: 'data', items: [{ key: 'data-1', path: 'secret' }] } },
          { configMap: { name: 'data', items: [{ key: 'data-2', path: 'config' }] } },
          { downwardAPI: { items: [file('cpu', resource('limits.cpu', '1m')), file('memory', resource('requests.memory'))] } },
        ],
      },
    }),
    run: 'cd /v; echo $(cat secret) $(cat config) $(cat cpu) $(cat memory)',
    prints: 'value-1 value-2 1250 33554432\n',
  }),

  'DownwardAPI volume, pod name': () => downward(false, nameOfPod, /\np-\d+$/),
  'DownwardAPI volume, volume mode 0400': () => downward(false, nameOfPod, /^-r-{8}\np-\d+$/, { defaultMode: 0o400 }),
  'DownwardAPI volume, file mode 0400': () => downward(false, nameOfPod, /^-r-{8}\np-\d+$/, { more: { mode: 0o400 } }),
  'DownwardAPI volume, CPU limits': () => downward(false, resource('limits.cpu', '1m'), '1250'),
  'DownwardAPI volume, CPU request': () => downward(false, resource('requests.cpu', '1m'), '250'),
  'DownwardAPI volume, memory limits': () => downward(false, resource('limits.memory'), '67108864'),
  'DownwardAPI volume, memory request': () => downward(false, resource('requests.memory'), '33554432'),
  'DownwardAPI volume, CPU limit, default node allocatable': () => unlimited(false, 'limits.cpu'),
  'DownwardAPI volume, memory limit, default node allocatable': () => unlimited(false, 'limits.memory'),
  'Projected Volume, DownwardAPI, pod name': () => downward(true, nameOfPod, /\np-\d+$/),
  'Projected Volume, DownwardAPI, volume mode 0400': () => downward(true, nameOfPod, /^-r-{8}\np-\d+$/, { defaultMode: 0o400 }),
  'Projected Volume, DownwardAPI, volume mode 0400 of the file': () =>
    downward(true, nameOfPod, /^-r-{8}\np-\d+$/, { more: { mode: 0o400 } }),
  'Projected Volume, DownwardAPI, CPU limits': () => downward(true, resource('limits.cpu', '1m'), '1250'),
  'Projected Volume, DownwardAPI, CPU request': () => downward(true, resource('requests.cpu', '1m'), '250'),
  'Projected Volume, DownwardAPI, memory limits': () => downward(true, resource('limits.memory'), '67108864'),
  'Projected Volume, DownwardAPI, memory request': () => downward(true, resource('requests.memory'), '33554432'),
  'Projected Volume, DownwardAPI, CPU limit, node allocatable': () => unlimited(true, 'limits.cpu'),
  'Projected Volume, DownwardAPI, memory limit, node allocatable': () => unlimited(true, 'limits.memory'),

  'EmptyDir, medium default, volume mode default': () => ({ ...empty('644', ''), run: 'stat -c %A /v', prints: 'drwxrwxrwx\n' }),
  'EmptyDir, medium default, volume mode 0644': () => empty('644', '-rw-r--r--'),
  'EmptyDir, medium default, volume mode 0666': () => empty('666', '-rw-rw-rw-'),
  'EmptyDir, medium default, volume mode 0777': () => empty('777', '-rwxrwxrwx'),
  'EmptyDir, medium default, volume mode 0644 as another user': () => empty('644', '-rw-r--r--', user),
  'EmptyDir, medium default, volume mode 0666 as another user': () => empty('666', '-rw-rw-rw-', user),
  'EmptyDir, medium default, volume mode 0777 as another user': () => empty('777', '-rwxrwxrwx', user),
  'EmptyDir, medium memory, volume mode default': () => ({
    ...inMemory('644', ''),
    run: 'stat -f -c %T /v; stat -c %A /v',
    prints: 'tmpfs\ndrwxrwxrwt\n',
  }),
  'EmptyDir, medium memory, volume mode 0644': () => inMemory('644', '-rw-r--r--'),
  'EmptyDir, medium memory, volume mode 0666': () => inMemory('666', '-rw-rw-rw-'),
  'EmptyDir, medium memory, volume mode 0777': () => inMemory('777', '-rwxrwxrwx'),
  'EmptyDir, medium memory, volume mode 0644, non-root user': () => inMemory('644', '-rw-r--r--', user),
  'EmptyDir, medium memory, volume mode 0666,, non-root user': () => inMemory('666', '-rw-rw-rw-', user),
  'EmptyDir, medium memory, volume mode 0777, non-root user': () => inMemory('777', '-rwxrwxrwx', user),
  'EmptyDir Wrapper Volume, Secret and ConfigMap volumes, no conflict': () => ({
    run: 'cat /a/data-1 /b/data-2',
    prints: 'value-1value-2',
    container: {
      volumeMounts: [
        { name: 'a', mountPath: '/a' },
        { name: 'b', mountPath: '/b' },
      ],
    },
    spec: {
      volumes: [
        { name: 'a', ...secret() },
        { name: 'b', ...configMap() },
      ],
    },
  }),
  'SubPath: Reading content from a configmap volume.': () => below(configMap(), 'data-1', 'value-1'),
  'SubPath: Reading content from a configmap volume. At a file': () => below(configMap(), 'data-1', 'value-1', '/etc/passwd'),
  'SubPath: Reading content from a secret volume.': () => below(secret(), 'data-1', 'value-1'),
  'SubPath: Reading content from a projected volume.': () => below(projected('configMap'), 'data-2', 'value-2'),
  'SubPath: Reading content from a downwardAPI volume.': () =>
    below({ downwardAPI: { items: [file('it', { fieldRef: { fieldPath: 'metadata.namespace' } })] } }, 'it', 'default'),
  'VolumeSubpathEnvExpansion, subpath expansion': () => ({
    run: 'touch /at/it && ls /v/p-*',
    prints: 'it\n',
    container: {
      env: [fromField('NAME', 'metadata.name')],
      volumeMounts: [
        { name: 'v', mountPath: '/at', subPathExpr: '$(NAME)' },
        { name: 'v', mountPath: '/v' },
      ],
    },
    spec: { volumes: [{ name: 'v', emptyDir: {} }] },
  }),
}

t.test('containers', async (t) => {
  const pods = await startRealPods(t)
  const { must, create, settled, logs } = pods
  if (!pods.hasNamespaces) {
    t.plan(0, 'containers have no files of their own here')
    return
  }
  const at = '/api/v1/namespaces/default'
  await must(201, 'POST', `${at}/configmaps`, { metadata: { name: 'data' }, data })
  await must(201, 'POST', `${at}/configmaps`, { metadata: { name: 'binary' }, data: { text: 'value-1' }, binaryData: { dump: '3q2+7w==' } })
  await must(201, 'POST', `${at}/secrets`, { metadata: { name: 'data' }, data: secretData })
  await must(201, 'POST', '/api/v1/namespaces/kube-public/secrets', { metadata: { name: 'data' }, data: { 'data-1': base64('another') } })
  const tests = Object.entries(printed).map(([title, make], i) => ({ title, name: `p-${i}`, printing: make() }))
  const needsRoot = ({ spec, container }: Printing) => Boolean(spec?.securityContext?.runAsUser ?? container?.securityContext?.runAsUser)
  // Start all Pods at once, because most of the time is spent waiting.
  const made = tests.map(async ({ name, printing: { run, container, spec } }) => {
    await create(name, { restartPolicy: 'Never', containers: [shell(run, container)], ...spec })
    const { status } = await settled(name, 'over', isOver)
    return { phase: status.phase, text: await logs(name), why: JSON.stringify(status.containerStatuses ?? '') }
  })
  for (const [i, { title, printing }] of tests.entries())
    await t.test(title, { skip: !isRoot && needsRoot(printing) ? 'users need root' : false }, async (t) => {
      const { phase, text, why = '' } = (await made[i]) ?? {}
      t.equal(phase, 'Succeeded', why)
      if (typeof printing.prints === 'string') t.equal(text, printing.prints)
      else t.match(text, printing.prints)
    })
})
