/** Acts as a user who repeatedly rolls out a Deployment with kubectl. It retries failures and records every command. */
import { setTimeout as pause } from 'node:timers/promises'
import type { CommandRun } from '../../../src/faults/report/extra-sections.js'
import { type Ran, run } from '../../support/kubectl.js'

const replicas = 3
const manifest = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: rolled}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: rolled}}
  template:
    metadata: {labels: {app: rolled}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: c, image: "web:0"}]
`
const triesMax = 30

export interface Roller {
  readonly runs: readonly CommandRun[]
  readonly rollouts: number
  /** Commands that never succeeded, and a wrong final state. */
  readonly surprises: readonly string[]
  stop(): Promise<void>
}

/** Starts the rollouts. `kubeconfig` is a file path. */
export function startRoller(kubeconfig: string): Roller {
  const began = performance.now()
  const runs: CommandRun[] = []
  const surprises: string[] = []
  const state = { stopped: false, rollouts: 0 }
  const once = async (what: string, args: readonly string[], input?: string): Promise<Ran> => {
    const atMs = performance.now() - began
    const ran = await run(args, { kubeconfig, ...(input === undefined ? {} : { input }) })
    const ok = ran.code === 0
    runs.push({ what, atMs, ms: performance.now() - began - atMs, ok, error: ok ? '' : (ran.stderr.trim().split('\n').at(-1) ?? '') })
    return ran
  }
  /** Retries a command until it succeeds, up to `triesMax` times. */
  const insist = async (what: string, args: readonly string[], input?: string): Promise<void> => {
    for (let tries = 1; ; tries++) {
      const { code, stderr } = await once(what, args, input)
      if (code === 0) return
      if (tries >= triesMax) return void surprises.push(`kubectl ${args.join(' ')}: ${stderr.trim()}`)
      await pause(200)
    }
  }
  const done = (async () => {
    await insist('apply', ['apply', '-f', '-'], manifest)
    for (let n = 1; !state.stopped; n++) {
      await insist('set image', ['set', 'image', 'deployment/rolled', `c=web:${n}`])
      await insist('rollout status', ['rollout', 'status', 'deployment/rolled', '--timeout=60s'])
      if (n % 3 === 0) {
        await insist('rollout undo', ['rollout', 'undo', 'deployment/rolled'])
        await insist('rollout status', ['rollout', 'status', 'deployment/rolled', '--timeout=60s'])
      }
      state.rollouts++
      await pause(500)
    }
    await insist('set image', ['set', 'image', 'deployment/rolled', 'c=web:last'])
    await insist('rollout status', ['rollout', 'status', 'deployment/rolled', '--timeout=60s'])
    const { stdout } = await once('get', [
      'get',
      'pods',
      '-l',
      'app=rolled',
      '-o',
      'jsonpath={range .items[*]}{.spec.containers[0].image} {end}',
    ])
    const images = stdout.trim().split(' ')
    if (images.length < replicas || images.filter((image) => image === 'web:last').length !== replicas)
      surprises.push(`after the last rollout there are ${stdout}`)
  })()
  done.catch((error: unknown) => surprises.push(String(error)))
  return {
    runs,
    get rollouts() {
      return state.rollouts
    },
    surprises,
    async stop() {
      state.stopped = true
      await done
    },
  }
}
