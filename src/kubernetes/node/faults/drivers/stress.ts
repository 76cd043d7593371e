/** Runs stress workers in a container's cgroup, so that they count against its limits and show in its metrics. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { fileURLToPath } from 'node:url'
import type { Stressors } from '../../../../base/pod-effects.js'
import type { FaultScope } from './scope.js'
import { noCgroups } from './support.js'

export interface StressedContainer {
  readonly config: { readonly memoryLimitBytes?: number }
  readonly sandbox: { readonly config: { readonly uid: string } }
  readonly group?: { joiningBeside(pid: number | undefined): readonly string[]; oomKills(): number }
  readonly engine?: { readonly pid: number; readonly exited: Promise<unknown> }
}

export async function stress(scope: FaultScope, containers: readonly StressedContainer[], { cpu, memory }: Stressors): Promise<void> {
  if (containers.some(({ sandbox }) => sandbox.config.uid !== scope.pod.config.uid))
    throw new Error("the pod's status names a container of another pod")
  for (const container of containers) {
    for (let i = 0; cpu && i < cpu.workers; i++) await startWorker(scope, container, ['cpu', cpu.load ?? 100])
    if (!memory) continue
    const { workers, size = '100%', oomScoreAdj } = memory
    const bytes = typeof size === 'number' ? size : ((container.config.memoryLimitBytes ?? totalmem()) * Number.parseInt(size, 10)) / 100
    for (let i = 0; i < workers; i++) await startWorker(scope, container, ['memory', Math.ceil(bytes / workers)], oomScoreAdj)
  }
}

async function startWorker(
  scope: FaultScope,
  { group, engine }: StressedContainer,
  task: [string, number],
  oomScoreAdj?: number,
): Promise<void> {
  if (!group) throw new Error(noCgroups)
  const program = fileURLToPath(new URL('./stress-worker.js', import.meta.url))
  const child = spawn(process.execPath, ['--v8-pool-size=1', program, ...task.map(String)], { stdio: ['pipe', 'pipe', 'ignore'], env: {} })
  const exited = once(child, 'exit').catch(() => {})
  const stop = (): unknown => child.kill('SIGKILL') && exited
  scope.defer(stop)
  const earlierOomKills = group.oomKills()
  const end = (reason: string): void => {
    scope.meter.end(group.oomKills() > earlierOomKills ? { reason: 'the container ran out of memory', isComplete: true } : { reason })
    stop()
  }
  void engine?.exited.then(() => end('the container ended'))
  void exited.then(() => end('a stress worker was killed'))
  // It joins after its start, so that Node's own memory is not charged to the container.
  await Promise.race([once(child.stdout, 'data'), exited])
  const joining = group.joiningBeside(engine?.pid)
  for (const thread of readdirSync(`/proc/${child.pid}/task`)) for (const file of joining) writeFileSync(file, thread)
  // It must not inherit the server's protection from the OOM killer.
  const score = `/proc/${child.pid}/oom_score_adj`
  writeFileSync(score, String(oomScoreAdj || Math.max(0, Number(readFileSync(score, 'utf8')))))
  child.stdout.once('data', () => scope.meter.hits++)
  child.stdin.on('error', () => {}).write('start')
}
