/** Made-up results of a manifest check, of any size, for tests of the HTML report. */
import type { ManifestFinding, ManifestResult, PodTimeline } from '../../src/finders/manifests/types.js'

/** Installs the workloads, restarts each, drains each node, and stops the first. */
export function madeUpRun({ nodes: nodeCount = 3, workloads = 2, replicas = 3, restarts = 1, seed = '1' } = {}): PodTimeline {
  let now = 0
  const [phases, pods] = [[], []]
  const set = (subject, state, afterMs) => {
    now += afterMs
    subject.states.push({ atMs: now, state })
  }
  const nodes = Array.from({ length: nodeCount }, (_, i) => ({
    name: `node-${i + 1}`,
    zone: `zone-${'abc'[i % 3]}`,
    states: [{ atMs: 0, state: 'ready' }],
  }))
  const isReady = ({ states }) => states.at(-1).state === 'ready'
  const create = (workload) => {
    const open = nodes.filter(isReady)
    const pod = { name: `${workload.split('/')[1]}-pod-${pods.length}`, workload, node: open[pods.length % open.length].name, states: [] }
    pods.push(pod)
    for (const [state, afterMs] of Object.entries({ pending: 5, starting: 8, ready: 700 })) set(pod, state, afterMs)
  }
  const replace = (pod) => {
    create(pod.workload)
    set(pod, 'terminating', 10)
    set(pod, 'gone', 200)
  }
  const phase = (title, run) => {
    const fromMs = now
    run()
    now += 300_000
    phases.push({ title, fromMs, toMs: now })
  }
  const readyPods = (field, value) => pods.filter((pod) => pod[field] === value && isReady(pod))
  const names = Array.from({ length: workloads }, (_, i) => `Deployment default/app${i}`)
  phase('Install', () => names.flatMap((name) => Array(replicas).fill(name)).forEach(create))
  for (let i = 0; i < restarts; i++) for (const name of names) phase(`Restart ${name}`, () => readyPods('workload', name).forEach(replace))
  for (const node of nodes)
    phase(`Drain ${node.name}`, () => {
      set(node, 'cordoned', 1)
      readyPods('node', node.name).forEach(replace)
      set(node, 'ready', 1)
    })
  phase('Stop node-1', () => {
    set(nodes[0], 'stopped', 1)
    for (const pod of readyPods('node', 'node-1')) set(pod, 'down', 0)
    pods.push({ name: 'app0-waiting', workload: names[0], node: '', states: [{ atMs: now + 40_000, state: 'pending' }] })
  })
  return { seed, phases, nodes, pods }
}

/** Its story is the run's last phase. */
export function madeUpFinding(run: PodTimeline, more: Partial<ManifestFinding> = {}): ManifestFinding {
  const object = { kind: 'Deployment', namespace: 'default', name: 'app0' }
  const { fromMs, toMs } = run.phases.at(-1)
  return {
    id: 'no-recovery/default/Deployment/app0',
    rule: 'no-recovery',
    message: 'Deployment default/app0 does not recover from the loss of a node.',
    object,
    field: 'spec.template.spec.affinity',
    location: { file: 'app.yaml', line: 17 },
    story: [
      { atMs: fromMs + 1, text: 'node-1 stops.' },
      { atMs: toMs, text: 'A pod is still pending.' },
    ],
    why: { object, question: 'existence', steps: [], stuck: true, blockers: [{ object, message: 'fits no node', blockers: [] }] },
    remedy: 'Use a preferred anti-affinity.',
    seeds: [run.seed],
    replay: { seed: run.seed, seeds: 1, steps: ['drain'] },
    timeline: 0,
    workloads: ['Deployment default/app0'],
    ...more,
  }
}

export const madeUpResult = (run: PodTimeline, more: Partial<ManifestResult> = {}): ManifestResult => ({
  outcome: 'failed',
  findings: [madeUpFinding(run)],
  notes: [],
  accepted: [],
  assumed: ['Secret default/tls exists.'],
  checked: ['every drain ended'],
  notChecked: ['container images'],
  workloads: [...new Set(run.pods.map(({ workload }) => workload))],
  nodes: run.nodes.length,
  zones: 3,
  seeds: [run.seed],
  timelines: [run],
  ...more,
})
