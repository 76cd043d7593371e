/**
 * For each pod fault, variants that pod-cases.ts runs twice. The fault selects the pod `victim`. Under it, the shell script `busy` runs
 * there and must print `sees`, which it must not print once healed. In the second run the script `idle` does only what the fault does not
 * match, or `idleFault` leaves it nothing to act on. `$PEER` and `$OTHER` are pods, and `$SERVICE` leads to the peer. All serve HTTP.
 */
interface Variant {
  readonly fault: object
  readonly busy: string
  readonly sees: RegExp
  /** The exact count, where it is known. */
  readonly hits?: number
  readonly idle?: string
  readonly idleFault?: object
  /** The number of pods that get the fault in the idle run. Default: 1. */
  readonly idleTargets?: number
  /** The pod that runs the scripts, if not the victim. */
  readonly from?: string
  /** The fault kills the container, so it gets a pod of its own, and `busy` runs after the restart. */
  readonly kills?: boolean
  /** The damage outlasts the fault, so it gets a pod of its own, with a claim at /data. */
  readonly damages?: boolean
  readonly needs?: 'cgroups' | 'tracer'
}

const target = { selector: { pods: { default: ['peer'] } } }
const ping = (address: string): string => `ping -c 1 -W 1 ${address}`
const blocked = (fault: object): Variant => ({
  fault: { ...fault, target },
  busy: ping('$PEER'),
  sees: / 0 packets received|not permitted/,
  idle: ping('$OTHER'),
  hits: 1,
})
const tinyBucket = { bandwidth: { rate: '1kbps', limit: 1, buffer: 40 } }
const longDelay = { delay: { latency: '200s' } }
const viaService = (fault: object): Variant => ({
  fault: { ...fault, target },
  // A single datagram, to a port where nothing listens. The refusal comes only if it arrives.
  busy: 'nslookup -type=a -retry=1 -timeout=1 a.test $SERVICE',
  sees: /^(?![\s\S]*refused)[\s\S]*timed out/,
  idle: ping('$OTHER'),
})
const io = (fault: object, busy: string, sees: RegExp): Variant => ({
  fault: { volumePath: '/data', ...fault },
  busy,
  sees,
  hits: 2,
  idle: 'echo x >/tmp/elsewhere; cat /data/starts',
  needs: 'tracer',
})
const mkdirTwice = 'mkdir /data/a /data/b; rmdir /data/a /data/b'
const restarted = { busy: 'wc -l </data/starts', sees: /^2$/m, kills: true }
const damaged = (fault: object, busy: string, sees: RegExp): Variant => ({
  fault: { path: 'name', ...fault },
  busy,
  sees,
  hits: 1,
  idleFault: { path: 'absent' },
  idleTargets: 0,
  damages: true,
})
const http = { target: 'Request', port: 80, path: '/name', replace: { path: '/loud' } }

export const podRows: Readonly<Record<string, Readonly<Record<string, Variant>>>> = {
  'pod-partition': { to: blocked({}), from: blocked({ direction: 'from' }), 'through a Service': viaService({}) },
  'pod-split': { one: { ...blocked({}), fault: { selector: { pods: { default: ['victim', 'peer'] } } }, idleTargets: 2 } },
  'pod-pause': {
    server: {
      fault: {},
      from: 'other',
      busy: 'timeout 1 wget -qO- $VICTIM/name || echo no response',
      sees: /no response/,
      hits: 1,
      idleFault: { selector: { pods: { default: ['finished'] } } },
      idleTargets: 0,
    },
  },
  'pod-traffic': {
    loss: { ...blocked({ loss: { loss: 100 } }), idle: ping('$PEER'), idleFault: { loss: { loss: 0 } } },
    duplication: {
      fault: { duplicate: { duplicate: 100 }, target },
      busy: 'ping -c 2 -i 0.2 $PEER',
      sees: /DUP!/,
      hits: 2,
      idle: ping('$PEER'),
      idleFault: { duplicate: { duplicate: 0 } },
    },
    bandwidth: blocked(tinyBucket),
    'bandwidth through a Service': viaService(tinyBucket),
    'delay through a Service': viaService(longDelay),
    // The relay's new link sends IPv6 solicitations.
    'delay of all traffic': { ...blocked({}), fault: longDelay, idle: ping('127.0.0.1') },
  },
  'pod-dns': {
    error: {
      fault: { action: 'error', patterns: ['peer.*'] },
      busy: 'nslookup -type=a peer.default.svc.cluster.local',
      sees: /SERVFAIL/,
      idle: 'nslookup -type=a kubernetes.default.svc.cluster.local',
    },
  },
  'pod-http': {
    incoming: { fault: http, from: 'other', busy: 'wget -qO- $VICTIM/name', sees: /VICTIM/, hits: 1, idle: 'wget -qO- $VICTIM/loud' },
    outgoing: {
      fault: http,
      busy: 'for host in $SERVICE $OTHER 127.0.0.1; do wget -qO- --header "Host: a.test" $host/name; done',
      sees: /^PEER\nOTHER\nvictim\n$/,
      hits: 2,
      idle: 'wget -qO- $PEER/loud',
    },
    response: {
      fault: { target: 'Response', port: 80, code: 404, replace: { code: 503 } },
      busy: 'wget -qO- $PEER/absent',
      sees: /503/,
      hits: 1,
      idle: 'wget -qO- $PEER/name',
    },
  },
  'pod-io-error': { mkdir: io({ methods: ['mkdir'] }, mkdirTwice, /Input\/output error/) },
  'pod-io-latency': {
    mkdir: { ...io({ methods: ['mkdir'], delay: '1h' }, 'timeout -s KILL 1 mkdir /data/a; rmdir /data/a', /No such file/), hits: 1 },
  },
  'pod-disk-full': { mkdir: io({}, mkdirTwice, /No space left/) },
  'pod-file-truncate': { end: damaged({ bytes: 10 }, 'cat /data/name', /^pod-file$/) },
  // The file holds one newline.
  'pod-file-bitflip': { 'every bit': damaged({ path: 'starts', bits: 9 }, 'od -An -tx1 /data/starts', /^ f5$/m) },
  'pod-clock-skew': {
    'no read': { fault: { timeOffset: '800000h' }, busy: 'date +%Y; date +%Y', sees: /^21\d\d$/m, hits: 2, needs: 'tracer' },
    'another clock': {
      fault: { timeOffset: '800000h' },
      busy: 'date +%Y',
      sees: /^21\d\d$/m,
      idle: 'date',
      idleFault: { clockIds: ['CLOCK_BOOTTIME'] },
      needs: 'tracer',
    },
  },
  'pod-stress': {
    memory: {
      fault: { stressors: { cpu: { load: 10 }, memory: { size: '110MB' } } },
      busy: `cd /sys/fs/cgroup; for i in $(seq 20); do grep -hsE '^1.{8}$' memory.current memory/memory.usage_in_bytes | grep . && break; sleep 0.1; done`,
      sees: /^1\d{8}$/m,
      hits: 2,
      idleFault: { stressors: { cpu: { load: 0 }, memory: { size: 0 } } },
      needs: 'cgroups',
    },
  },
  'container-kill': {
    running: { ...restarted, fault: { containerNames: ['app'] }, hits: 1, idleFault: { containerNames: ['init'] }, idleTargets: 0 },
  },
  'pod-failure': { running: { ...restarted, fault: {}, idleFault: { selector: { pods: { default: ['finished'] } } } } },
}
