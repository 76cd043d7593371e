/** Generates the features of a pod's manifest. Any subset of them is a valid pod, so that a difference can be shrunk. */
import type { Random } from '../../../src/base/random.js'
import { bridgeAddress } from '../../support/hosts.js'
import { type Draft, type Name, names, obedient, type ProbeKind, portOf, roles } from './draft.js'
import { pulledImage, serverPort } from './testbed.js'

export interface Trait {
  readonly text: string
  readonly apply: (draft: Draft) => void
  /** The outcome depends on more than the manifest, so a simulated pod cannot know it. */
  readonly needsProgram?: boolean
  /** The steps that have an effect on this trait, as keys of `stepKinds`, and their container. */
  readonly invites?: { readonly step: string; readonly name?: Name; readonly probe?: ProbeKind }
}

export const lasting: Name[] = ['web', 'web', 'web', 'api', 'proxy', 'logger']
const anyName: Name[] = [...names, 'web', 'web']
export const missingImage = 'registry.test/troupe-missing-image:1'
const shell = (script: string) => ({ command: ['sh', '-c', script] })

/** Picks one of the named variants. */
const variant = <T>(random: Random, variants: Record<string, T>): [string, T] => random.pick(Object.entries(variants))

const sets = (name: Name, text: string, fields: object): Trait => ({
  text: `${name}: ${text}`,
  apply: (draft) => Object.assign(draft.container(name), fields),
})

function probe(random: Random): Trait {
  const name = random.pick(lasting)
  const kind = random.pick<ProbeKind>(['startup', 'liveness', 'readiness'])
  const port = portOf(name)
  const file = `/control/${name}/${kind}`
  const [text, [outcome, handler]] = variant<[string, object]>(random, {
    'reads a file': ['file', { exec: shell(`test -e ${file} || { echo not yet; exit 1; }`) }],
    'gets a page': ['file', { httpGet: { port, path: `/${kind}` } }],
    'gets a page from a named port': ['file', { httpGet: { port: name, path: kind } }],
    'connects to an open port': ['passes', { tcpSocket: { port: name } }],
    'connects to a closed port': ['fails', { tcpSocket: { port: 81 } }],
    'gets a page from a closed port': ['fails', { httpGet: { port: 81, path: '/healthz?full=1' } }],
    'gets a page over HTTPS from a plain server': ['fails', { httpGet: { host: bridgeAddress, port: serverPort, scheme: 'HTTPS' } }],
    'calls gRPC on a closed port': ['fails', { grpc: { port: 81 }, timeoutSeconds: 1 }],
    'gets a page from an unknown port name': ['passes', { httpGet: { port: 'health' } }],
    'connects to an unknown port name': ['passes', { tcpSocket: { port: 'health' } }],
    'runs a failing command': ['always fails', { exec: shell('echo broken; exit 3') }],
    'runs a slow command': ['always fails', { exec: { command: ['sleep', '5'] }, timeoutSeconds: 1 }],
    'runs a missing program': ['errs', { exec: { command: ['/missing'] } }],
  })
  const fails = outcome.endsWith('fails') || (outcome === 'file' && random.chance(0.4))
  const failureThreshold = kind === 'startup' && random.chance(0.5) ? 1000 : 2
  const grace = kind !== 'readiness' && random.chance(0.2) ? { terminationGracePeriodSeconds: 2 } : {}
  const settings = {
    initialDelaySeconds: 2,
    periodSeconds: kind === 'readiness' || failureThreshold > 2 ? 2 : 1,
    timeoutSeconds: 10,
    failureThreshold,
    ...grace,
  }
  return {
    text: `${name}: ${kind} probe ${text}${outcome === 'file' && fails ? ' that is absent' : ''}, failureThreshold ${failureThreshold}`,
    needsProgram: (fails && outcome !== 'always fails') || outcome === 'errs',
    invites: outcome === 'file' ? { step: 'probe', name, probe: kind } : undefined,
    apply(draft) {
      draft.container(name)[`${kind}Probe`] = { ...settings, ...handler }
      draft.failing[fails ? 'add' : 'delete'](`${name}/${kind}`)
      draft.isShortLived ||= kind === 'liveness' && fails
    },
  }
}

function hook(random: Random): Trait {
  const name = random.pick(lasting)
  const when = random.pick(['postStart', 'preStop'])
  const page = (code: number) => ({ httpGet: { host: bridgeAddress, port: serverPort, path: `/status/${code}` } })
  const [text, handler] = variant<object>(random, {
    succeeds: { exec: { command: ['true'] } },
    fails: { exec: shell('echo no database; exit 4') },
    'runs a missing program': { exec: { command: ['/missing'] } },
    sleeps: { sleep: { seconds: 1 } },
    'gets a page': page(200),
    'gets a page over HTTPS from a plain server': { httpGet: { ...page(200).httpGet, scheme: 'HTTPS' } },
    'gets a page with status 500': page(500),
    'gets a page from a closed port': { httpGet: { port: 81, path: '/hook' } },
    'gets a page from an unknown port name': { httpGet: { port: 'admin' } },
    'has a tcpSocket': { tcpSocket: { port: portOf(name) } },
  })
  return {
    text: `${name}: ${when} hook ${text}`,
    needsProgram: /missing|closed|HTTPS/.test(text),
    apply(draft) {
      draft.container(name).lifecycle = { ...draft.container(name).lifecycle, [when]: handler }
      if (when === 'postStart' && /fails|missing|port|tcpSocket/.test(text)) draft.instant.add(name)
    },
  }
}

/** Not for sidecars: whether upstream sees a brief run, and so starts the next container, varies. */
function command(random: Random): Trait {
  const name = random.pick(anyName.filter((one) => roles[one] !== 'sidecar'))
  const code = random.pick([0, 1, 42])
  const [text, fields] = variant<object>(random, {
    [`exits with ${code}`]: shell(`exit ${code}`),
    [`writes a termination message and exits with ${code}`]: shell(`echo out of luck > /dev/termination-log; exit ${code}`),
    [`writes its own termination file and exits with ${code}`]: {
      ...shell(`echo -n "in two  words" >/tmp/last; exit ${code}`),
      terminationMessagePath: '/tmp/last',
    },
    [`falls back to its log and exits with ${code}`]: {
      ...shell(`echo first; echo 'last words'; exit ${code}`),
      terminationMessagePolicy: 'FallbackToLogsOnError',
    },
    'has a missing program': { command: ['/missing'] },
  })
  return {
    text: `${name}: ${text}`,
    needsProgram: text.includes('missing'),
    apply(draft) {
      Object.assign(draft.container(name), fields)
      draft.instant.add(name)
      draft.isShortLived ||= roles[name] !== 'init'
    },
  }
}

function behaviour(random: Random): Trait {
  const name = random.pick(anyName)
  const [text, fields] = variant<object>(random, {
    'runs until a step ends it': { command: obedient(name) },
    'runs, and falls back to its log': { command: obedient(name), terminationMessagePolicy: 'FallbackToLogsOnError' },
    'exits with 143 on SIGTERM': { command: obedient(name, 'exit 143') },
    'ignores SIGTERM': { command: obedient(name, '') },
  })
  return { ...sets(name, text, fields), needsProgram: true, invites: { step: 'exit', name } }
}

/** The objects named `present` exist and have the key `key`. Those named `late` are created by a step. */
function reference(random: Random): Trait {
  const name = random.pick(anyName)
  const kind = random.pick(['configMap', 'secret'])
  const [target, key] = random.pick([
    ['late', 'key'],
    ['late', 'key'],
    ['present', 'other'],
    ['present', 'key'],
  ])
  const optional = random.chance(0.2)
  const items = [{ key, path: 'file' }]
  const add = (field: string, entry: object) => (draft: Draft) => (draft.container(name)[field] ??= []).push(entry)
  const [text, apply] = variant<Trait['apply']>(random, {
    env: add('env', { name: 'VALUE', valueFrom: { [`${kind}KeyRef`]: { name: target, key, optional } } }),
    envFrom: add('envFrom', { [`${kind}Ref`]: { name: target, optional } }),
    volume: (draft) => draft.mount(name, { [kind]: { [kind === 'secret' ? 'secretName' : 'name']: target, items, optional } }),
    'projected volume': (draft) => draft.mount(name, { projected: { sources: [{ [kind]: { name: target, items, optional } }] } }),
  })
  return {
    text: `${name}: ${text} from ${optional ? 'optional ' : ''}${kind} ${target}, key ${key}`,
    apply,
    invites: target === 'late' ? { step: 'create' } : undefined,
  }
}

function image(random: Random): Trait {
  const name = random.pick(anyName)
  const [text, fields] = variant<object>(random, {
    'is not in the registry': { image: missingImage },
    'is always pulled': { image: pulledImage, imagePullPolicy: 'Always' },
    'is absent and never pulled': { image: missingImage, imagePullPolicy: 'Never' },
    'has capitals in its name': { image: 'registry.test/BusyBox:1' },
    'has two tags': { image: 'busybox:1:2' },
  })
  return { ...sets(name, `image ${text}`, fields), invites: { step: 'image', name } }
}

function container(random: Random): Trait {
  const name = random.pick(anyName)
  const subPath = (value: string) => (draft: Draft) => {
    draft.mount(name, { emptyDir: {} }, { subPathExpr: '$(PART)' })
    if (value) (draft.container(name).env ??= []).push({ name: 'PART', value })
  }
  const secured = (securityContext: object) => sets(name, '', { securityContext }).apply
  const [text, apply] = variant<Trait['apply']>(random, {
    'runAsNonRoot as user 0': secured({ runAsNonRoot: true, runAsUser: 0 }),
    'runAsNonRoot as user 1000': secured({ runAsNonRoot: true, runAsUser: 1000 }),
    "runAsNonRoot with the image's user": secured({ runAsNonRoot: true }),
    'subPathExpr of an unset variable': subPath(''),
    'subPathExpr with ..': subPath('../up'),
    'absolute subPathExpr': subPath('/etc'),
    'valid subPathExpr': subPath('part'),
    'emptyDir with an unknown medium': (draft) => draft.mount(name, { emptyDir: { medium: 'Tape' } }),
    'read-only emptyDir in memory': (draft) => draft.mount(name, { emptyDir: { medium: 'Memory' } }, { readOnly: true }),
    'hostPath of the wrong type': (draft) => draft.mount(name, { hostPath: { path: '/etc/passwd', type: 'Directory' } }),
    'missing claim': (draft) => draft.mount(name, { persistentVolumeClaim: { claimName: 'absent' } }),
    'requests and limits': sets(name, '', { resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '64Mi' } } }).apply,
    'limit of an unknown container': (draft) =>
      (draft.container(name).env ??= []).push({
        name: 'LIMIT',
        valueFrom: { resourceFieldRef: { containerName: 'other', resource: 'limits.cpu' } },
      }),
  })
  return { text: `${name}: ${text}`, apply, needsProgram: /image's|hostPath/.test(text) }
}

function ownRestartPolicy(random: Random): Trait {
  const name = random.pick<Name>(['web', 'api', 'setup'])
  const rule = (operator: string) => [{ action: 'Restart', exitCodes: { operator, values: [0, 42] } }]
  const [text, fields] = variant<object>(random, {
    Never: { restartPolicy: 'Never' },
    OnFailure: { restartPolicy: 'OnFailure' },
    'Never, except after 0 and 42': { restartPolicy: 'Never', restartPolicyRules: rule('In') },
    'Never after 0 and 42': { restartPolicy: 'Never', restartPolicyRules: rule('NotIn') },
  })
  return { ...sets(name, `restartPolicy ${text}`, fields), invites: { step: 'exit', name } }
}

function pod(random: Random): Trait {
  const [text, fields] = variant<object>(random, {
    'readiness gate': { readinessGates: [{ conditionType: 'example.com/gate' }] },
    'deadline of 25 seconds': { activeDeadlineSeconds: 25 },
    'missing image pull secret': { imagePullSecrets: [{ name: 'absent' }] },
    'forbidden sysctl': { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '65536' }] } },
    'node selector that does not match': { nodeSelector: { disk: 'tape' } },
    'host name that is too long': { hostname: 'h'.repeat(50), subdomain: 'sub', setHostnameAsFQDN: true },
    'shared process namespace': { shareProcessNamespace: true },
    'grace period of 0': { terminationGracePeriodSeconds: 0 },
  })
  return { text, apply: (draft) => Object.assign(draft.spec, fields), invites: text.includes('gate') ? { step: 'gate' } : undefined }
}

const extraContainer = (random: Random): Trait => {
  const name = random.pick(names.filter((one) => one !== 'web'))
  return sets(name, `is a${roles[name] === 'init' ? 'n' : ''} ${roles[name]} container`, {})
}

export function restartPolicy(random: Random): Trait {
  const policy = random.pick(['Always', 'OnFailure', 'Never'])
  return { text: `restartPolicy ${policy}`, apply: (draft) => (draft.spec.restartPolicy = policy) }
}

/** A kind is listed once for each share of the traits that it gets. */
export const traitKinds: readonly ((random: Random) => Trait)[] = [
  ...[probe, probe, probe, probe, hook, hook, hook, command, command, behaviour, behaviour],
  ...[reference, reference, image, container, container, ownRestartPolicy, pod, extraContainer, extraContainer],
]
