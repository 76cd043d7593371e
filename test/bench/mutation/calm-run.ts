/** Runs a version of the Bucket operator through its workload without faults. All runs share a cluster, which is far cheaper than a hunt. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { parse } from 'yaml'
import { createCluster } from '../../../src/library/index.js'
import { operators } from '../../finders/hunt/fixtures.js'

const steps = parse(readFileSync(join(operators, 'bucket-workload.yaml'), 'utf8'))
const stepLimitMs = 5_000
const quietMs = 300

export const startCalmCluster = () => createCluster({ runtime: 'sim', manifests: join(operators, 'bucket-crd.yaml') })

async function takeStep({ client }, step) {
  if (step.apply) await client.create(step.apply)
  else if (step.patch) await client.patch(step.patch, step.merge)
  else await client.delete(await client.get(step.delete))
}

/** `versions` are the resource versions, which reveal writes that `text` does not show. */
async function readState({ client }, serviceUrl: string) {
  const objects = [...(await client.list('buckets')), ...(await client.list('secrets'))]
  const compared = objects.map(({ metadata: { name, finalizers, ownerReferences }, status, data = {} }) => {
    const decoded = Object.entries(data).map(([key, value]) => [key, atob(value)])
    return { name, finalizers, ownerReferences, status, data: Object.fromEntries(decoded) }
  })
  const cloud = await (await fetch(`${serviceUrl}/state`)).json()
  return { text: JSON.stringify({ objects: compared, cloud }), versions: objects.map(({ metadata }) => metadata.resourceVersion) }
}

/**
 * Replaces each generated id by its position in `ids`, and appends new ids to that list. Two runs can then be compared, while it still
 * shows whether an id was reused or replaced.
 */
function numbered(text: string, ids: string[]): string {
  return text.replace(/\w+-[\da-f]{16}|[\da-f-]{36}/g, (id) => `#${ids.includes(id) ? ids.indexOf(id) : ids.push(id) - 1}`)
}

/**
 * Runs the operator in `file`, and returns the state after each step of the workload. It sets `problem` if a state differs from `expected`,
 * or if the operator does not come to rest.
 */
export async function runCalmly(cluster, file: string, expected?: readonly string[]): Promise<{ states: string[]; problem?: string }> {
  await cluster.reset()
  const children = []
  function start(script: string, env: object) {
    const child = spawn(process.execPath, [script], { env: { ...process.env, ...env } })
    children.push({ child, closed: once(child, 'close') })
    return child
  }
  try {
    const [url] = await once(createInterface(start(join(operators, 'cloud.mjs'), { PORT: '0' }).stdout), 'line')
    return await followSteps(cluster, start(file, { KUBECONFIG: cluster.kubeconfigPath, SERVICE_URL: url }), url, expected)
  } finally {
    for (const { child } of children) child.kill('SIGKILL')
    await Promise.all(children.map(({ closed }) => closed))
  }
}

async function followSteps(cluster, operator, url: string, expected: readonly string[] | undefined) {
  const [states, ids] = [[], []]
  let errors = 0
  operator.stderr.on('data', () => errors++)
  async function stateAtRest(wanted: string | undefined): Promise<string | undefined> {
    let last: string | undefined
    // The run of the unchanged operator has no expected state to wait for, so it waits longer between its reads.
    for (const deadline = Date.now() + stepLimitMs; Date.now() < deadline && operator.exitCode === null;) {
      await sleep(wanted ? quietMs : 4 * quietMs)
      const state = await readState(cluster, url)
      const now = JSON.stringify([state, errors])
      if (now === last && (!wanted || numbered(state.text, [...ids]) === wanted)) return numbered(state.text, ids)
      last = now
    }
    return undefined
  }
  for (const [i, step] of steps.entries()) {
    await takeStep(cluster, step)
    const state = await stateAtRest(expected?.[i])
    if (!state) return { states, problem: `${operator.exitCode === null ? 'wrong or not at rest' : 'exited'} in change ${i + 1}` }
    states.push(state)
  }
  return { states }
}
