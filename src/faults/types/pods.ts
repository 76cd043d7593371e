/** Faults of pods. Their parameters have Chaos Mesh's names. pods/inject.ts applies them. */
import { clockNames, ioMethods } from '../../base/container-effects.js'
import type { DnsEffect, HttpEffect, Stressors, TrafficEffects } from '../../base/pod-effects.js'
import { type PlanReader, refusePlan } from '../plan/plan-reader.js'
import { type FileFault, parseClaimGlob } from '../pods/file-damage.js'
import { type IoTimeFault, parseAbsolutePath, parseMethods, parsePathGlob, parseTimeOffset } from '../pods/io-time.js'
import {
  parseBandwidth,
  parseDelay,
  parseExternalTargets,
  parsePatch,
  parsePatterns,
  parseProbability,
  parseRate,
  parseReplace,
  parseStressors,
} from '../pods/parse-effects.js'
import { modes, type PodSelector, type PodTarget, parseSample, parseSelector } from '../pods/selector.js'
import { aroundOf, membersMin, type SplitFault, splitShapes } from '../pods/split.js'
import { bothModes, type FaultKind, type FaultTraits, type Parameter } from '../vocabulary.js'

export interface Peers {
  readonly direction: 'to' | 'from' | 'both'
  readonly target?: PodTarget
  readonly externalTargets?: readonly string[]
}

export type PodFault = PodTarget &
  (
    | { readonly type: 'pod-kill'; readonly gracePeriod: number }
    | { readonly type: 'container-kill'; readonly containerNames: readonly string[] }
    | { readonly type: 'pod-failure' }
    | { readonly type: 'pod-pause'; readonly containerNames?: readonly string[] }
    | SplitFault
    | ({ readonly type: 'pod-partition' } & Peers)
    | ({ readonly type: 'pod-traffic' } & Peers & TrafficEffects)
    | { readonly type: 'pod-stress'; readonly stressors: Stressors; readonly containerNames?: readonly string[] }
    | IoTimeFault
    | FileFault
    | ({ readonly type: 'pod-dns' } & DnsEffect)
    | ({ readonly type: 'pod-http' } & HttpEffect)
  )

const peerFields = ['direction', 'target', 'externalTargets']
const ioFields = ['containerNames', 'volumePath', 'path', 'methods', 'percent']
export const netemFields = ['delay', 'loss', 'duplicate', 'corrupt', 'rate'] as const

const object = (about: string, parse: (reader: PlanReader, name: string) => unknown): Parameter => ({
  type: 'object',
  about,
  parse: (reader, name) => parse(reader.object(name), name),
})
const headers = (about: string): Parameter => ({ type: 'object', about, parse: (reader, name) => reader.stringMap(name) })
const required = (parameter: Parameter): Parameter => ({ ...parameter, required: true })

export const sampleParameters: FaultKind['parameters'] = {
  mode: { type: 'choice', about: 'How many of the matches to affect', choices: modes, default: 'all' },
  value: { type: 'integer', about: 'The count or percentage for `mode`', parse: (reader) => parseSample(reader).value },
}
const peers: FaultKind['parameters'] = {
  direction: { type: 'choice', about: 'Traffic to the targets, from them, or both', choices: ['to', 'from', 'both'], default: 'to' },
  target: object('The other pods: selector, mode, value (default: all traffic)', (reader) => ({
    selector: parseSelector(reader.object('selector')),
    ...parseSample(reader),
    ...reader.optional({}),
  })),
  externalTargets: { type: 'list', about: 'IPv4 addresses, ranges or host names, each with an optional port', parse: parseExternalTargets },
}
const containerNames: Parameter = { type: 'list', about: 'Containers to affect (default: the first)' }
const volumePath = required({
  type: 'text',
  about: "A directory in the container, such as a volume's mount path",
  parse: parseAbsolutePath,
})
const ioFilter: FaultKind['parameters'] = {
  volumePath,
  path: { type: 'text', about: 'A glob for the whole path, such as `/data/**/*.log` (default: all files)', parse: parsePathGlob },
  methods: { type: 'choices', about: 'File operations to affect (default: all)', choices: ioMethods, parse: parseMethods },
  percent: { type: 'number', about: 'Percentage of the matching calls to affect', default: 100, min: 0, max: 100 },
  containerNames,
}

const podKind = (about: string, hit: string, parameters: FaultKind['parameters'] = {}): Omit<FaultKind, keyof FaultTraits> => ({
  layer: 'pod',
  about,
  hit,
  stages: ['threads'],
  within: 'safe',
  lasts: true,
  parameters: {
    selector: required(object('A pod selector, as in Chaos Mesh, with an optional `role` command', parseSelector)),
    ...sampleParameters,
    ...parameters,
  },
})

/** A fault that the ptrace tracer of the oci runtime applies. */
const tracerKind = (about: string, hit: string, parameters: FaultKind['parameters']): Omit<FaultKind, keyof FaultTraits> => ({
  ...podKind(`${about} Needs the oci runtime on x86-64.`, hit, parameters),
  experimental: true,
})

const fileKind = (about: string, parameters: FaultKind['parameters']): Omit<FaultKind, keyof FaultTraits> => ({
  ...podKind(`${about} The damage is permanent. Needs the oci runtime.`, 'file damaged', {
    volume: { type: 'text', about: "The name of the pod's volume, which must be a claim (default: its first claim)" },
    path: {
      type: 'text',
      about: "A glob relative to the claim's root, such as `wal/*.log`. One random match is damaged (default: any file)",
      parse: parseClaimGlob,
    },
    ...parameters,
  }),
  lasts: false,
  notChecked: 'whether the application read the damaged file: many do so only when they restart',
})

export const podFaults: Readonly<Record<PodFault['type'], FaultKind>> = {
  'pod-kill': {
    ...podKind('Deletes the pod.', 'pod deleted', {
      gracePeriod: { type: 'integer', about: 'Grace period in seconds', default: 0, min: 0 },
    }),
    stages: bothModes,
    lasts: false,
    verb: 'delete',
    group: 'default',
    kills: 'pods',
    rights: ['gracePeriod'],
  },
  'container-kill': {
    ...podKind('Kills containers. The restart policy applies.', 'container killed', {
      containerNames: required({ type: 'list', about: 'Containers to kill' }),
    }),
    lasts: false,
    verb: 'kill containers of',
    group: 'default',
    kills: 'containers',
    rights: ['containerNames'],
  },
  'pod-failure': {
    ...podKind("Kills the pod's containers and keeps them from starting.", 'container killed or kept from starting'),
    verb: 'keep down',
    group: 'default',
    kills: 'containers',
    rights: [],
  },
  'pod-pause': {
    ...podKind("Pauses a container's processes with SIGSTOP. Needs the oci runtime.", 'container paused', {
      containerNames: { type: 'list', about: 'Containers to pause (default: all)' },
    }),
    verb: 'pause',
    group: 'default',
    kills: 'nothing',
    needs: 'oci',
    rights: ['containerNames'],
  },
  'pod-partition': {
    ...podKind('Drops all packets between pods. Needs the oci runtime.', 'packet dropped', peers),
    verb: 'drop the packets of',
    group: 'default',
    kills: 'nothing',
    needs: 'pod-network',
    rights: peerFields,
  },
  'pod-split': {
    ...podKind('Partitions the selected pods into two sides, which clients can still reach. Needs the oci runtime.', 'packet dropped', {
      shape: {
        type: 'choice',
        about: 'One pod against its peers, a majority and a minority, or two halves with one pod that reaches both',
        choices: splitShapes,
        default: 'one',
      },
      around: object(
        'A pod selector for the member that is isolated, in the minority, or the bridge (default: a random one)',
        parseSelector,
      ),
    }),
    verb: 'partition',
    group: 'default',
    kills: 'nothing',
    needs: 'pod-network',
    rights: ['shape', 'around'],
  },
  'pod-traffic': {
    ...podKind(
      "Degrades a pod's outgoing traffic. Needs the oci runtime. Uses netem, or a packet relay if the kernel lacks it.",
      'packet affected',
      {
        ...peers,
        delay: object('latency, jitter, correlation, reorder', parseDelay),
        loss: object('loss and correlation, in percent', parseProbability),
        duplicate: object('duplicate and correlation, in percent', parseProbability),
        corrupt: object('corrupt and correlation, in percent', parseProbability),
        rate: object('rate, such as 1mbps', parseRate),
        bandwidth: object('A token bucket: rate, limit, buffer, peakrate, minburst', parseBandwidth),
      },
    ),
    verb: 'degrade the traffic of',
    group: 'default',
    kills: 'nothing',
    needs: 'pod-network',
    rights: [...peerFields, 'delay', 'loss', 'duplicate', 'corrupt', 'rate', 'bandwidth'],
  },
  'pod-stress': {
    ...podKind("Uses CPU or memory in a container's cgroup. Needs the oci runtime with cgroups.", 'worker that used CPU or memory', {
      stressors: required(object('cpu (workers, load) and memory (workers, size, oomScoreAdj)', parseStressors)),
      containerNames: { type: 'list', about: 'Containers to stress (default: the first)' },
    }),
    verb: 'stress',
    group: 'none',
    kills: 'nothing',
    needs: 'oci',
    rights: ['containerNames', 'stressors'],
  },
  'pod-io-error': {
    ...tracerKind("Fails a container's file operations in a directory.", 'call failed', {
      ...ioFilter,
      errno: { type: 'integer', about: 'Linux error number; 5 is EIO', default: 5, min: 1, max: 133 },
    }),
    verb: 'fail the file operations of',
    group: 'none',
    kills: 'nothing',
    needs: 'oci',
    rights: [...ioFields, 'errno'],
  },
  'pod-io-latency': {
    ...tracerKind("Delays a container's file operations in a directory.", 'call delayed', {
      ...ioFilter,
      delay: required({ type: 'duration', about: 'Delay added to each call', min: 1, max: 3_600_000 }),
    }),
    verb: 'delay the file operations of',
    group: 'none',
    kills: 'nothing',
    needs: 'oci',
    rights: [...ioFields, 'delay'],
  },
  'pod-disk-full': {
    ...tracerKind("Fails a container's writes and new files in a directory with ENOSPC.", 'call that met the full disk', {
      volumePath,
      containerNames,
    }),
    verb: 'fill the disk of',
    group: 'none',
    kills: 'nothing',
    needs: 'oci',
    rights: ['containerNames', 'volumePath'],
  },
  'pod-file-truncate': {
    ...fileKind("Cuts off the end of a file in a pod's claim.", {
      bytes: { type: 'integer', about: 'Bytes to remove; a shorter file becomes empty', default: 64, min: 1 },
    }),
    verb: 'truncate a file of',
    group: 'file-damage',
    kills: 'nothing',
    needs: 'oci',
    rights: ['volume', 'path', 'bytes'],
  },
  'pod-file-bitflip': {
    ...fileKind("Flips random bits of a file in a pod's claim.", {
      bits: { type: 'integer', about: 'Number of bits to flip', default: 1, min: 1, max: 4_096 },
    }),
    verb: 'flip bits in a file of',
    group: 'file-damage',
    kills: 'nothing',
    needs: 'oci',
    rights: ['volume', 'path', 'bits'],
  },
  'pod-clock-skew': {
    ...tracerKind('Shifts the clocks of a container.', 'read of a shifted clock', {
      timeOffset: required({ type: 'duration', about: 'Offset, which may be negative; at most 100 years', parse: parseTimeOffset }),
      clockIds: { type: 'choices', about: 'Clocks to shift', choices: clockNames, default: ['CLOCK_REALTIME'] },
      containerNames,
    }),
    verb: 'shift the clock of',
    group: 'none',
    kills: 'nothing',
    needs: 'oci',
    rights: ['containerNames', 'timeOffset', 'clockIds'],
  },
  'pod-dns': {
    ...podKind("Falsifies the responses to a pod's DNS queries. Needs the oci runtime.", 'query falsified', {
      action: required({ type: 'choice', about: 'Respond with SERVFAIL, or with a random address', choices: ['error', 'random'] }),
      patterns: { type: 'list', about: 'Domain names, with `?` and a final `*` as wildcards (default: all)', parse: parsePatterns },
    }),
    verb: 'falsify DNS for',
    group: 'none',
    kills: 'nothing',
    needs: 'pod-network',
    rights: ['action', 'patterns'],
  },
  'pod-http': {
    ...podKind("Aborts, delays or changes a pod's incoming and outgoing HTTP/1 exchanges. Needs the oci runtime.", 'exchange affected', {
      target: required({ type: 'choice', about: 'The message to act on', choices: ['Request', 'Response'] }),
      port: required({ type: 'integer', about: 'The port that the pod listens on, or connects to', min: 1, max: 65_535 }),
      path: { type: 'text', about: 'Path to match; `*` and `?` are wildcards' },
      method: { type: 'text', about: 'Method to match' },
      code: { type: 'integer', about: 'Response status to match', min: 100, max: 599 },
      request_headers: headers('Request headers to match'),
      response_headers: headers('Response headers to match'),
      abort: { type: 'boolean', about: 'Close the connection' },
      delay: { type: 'duration', about: 'Time to hold the message', min: 0, max: 86_400_000 },
      replace: object('New path, method, code, body (base64), queries or headers', parseReplace),
      patch: object('A JSON merge patch for the body, and queries or headers to append', parsePatch),
    }),
    verb: 'disturb the HTTP traffic of',
    group: 'none',
    kills: 'nothing',
    needs: 'pod-network',
    rights: ['target', 'port', 'path', 'method', 'code', 'request_headers', 'response_headers', 'abort', 'delay', 'replace', 'patch'],
  },
}

/** Each of a fault's pod selectors, with its path in the fault. */
export function selectorsOf(fault: PodFault): { readonly field: string; readonly selector: PodSelector }[] {
  const target = 'target' in fault && typeof fault.target === 'object' ? fault.target.selector : undefined
  const all = { selector: fault.selector, 'target.selector': target, around: fault.type === 'pod-split' ? aroundOf(fault) : undefined }
  return Object.entries(all).flatMap(([field, selector]) => (selector ? { field, selector } : []))
}

/** For a cluster with simulated pods, which would pass every command without running it. */
export function refuseRoles(fault: PodFault, path: string): void {
  for (const { field, selector } of selectorsOf(fault))
    if (selector.role) refusePlan(path, `sets ${field}.role, but simulated pods cannot run commands; select the role by a label`)
}

/** Refuses combinations of parameters that would have no effect. */
export function checkCombination(fault: PodFault, reader: PlanReader): void {
  if (fault.type === 'pod-traffic') {
    if (netemFields.some((field) => fault[field]) === Boolean(fault.bandwidth))
      refusePlan(reader.path, `must set either bandwidth, or any of ${netemFields.join(', ')}`)
    if (fault.direction !== 'to' && (!fault.target || fault.externalTargets))
      refusePlan(reader.at('direction'), `is "${fault.direction}", which needs target and excludes externalTargets`)
  }
  if (fault.type === 'pod-split') {
    const needed = membersMin[fault.shape]
    if (fault.mode === 'one' || (fault.mode === 'fixed' && (fault.value ?? 0) < needed))
      refusePlan(reader.at('mode'), `selects fewer than the ${needed} pods that shape ${fault.shape} needs`)
  }
  if (fault.type !== 'pod-http') return
  const { target, abort, delay, replace, patch, code, response_headers } = fault
  if (!abort && delay === undefined && !replace && !patch) refusePlan(reader.path, 'must set abort, delay, replace or patch')
  const misplaced =
    target === 'Request'
      ? { code, response_headers, 'replace.code': replace?.code }
      : {
          'replace.path': replace?.path,
          'replace.method': replace?.method,
          'replace.queries': replace?.queries,
          'patch.queries': patch?.queries,
        }
  for (const [field, value] of Object.entries(misplaced))
    if (value !== undefined) refusePlan(reader.at(field), `does not apply to target ${target}`)
}
