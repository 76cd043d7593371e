/** The cluster of `troupe up`, and shorthands for its pods. */
import { after } from 'node:test'
import { connectCluster } from 'troupe'

export const cluster = await connectCluster()
after(() => cluster.close())

async function create(name, script, container, spec) {
  const containers = [{ name: 'c', image: 'troupe.local/shell', command: ['sh', '-c', script], ...container }]
  const metadata = { name, labels: { app: name } }
  await cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata, spec: { restartPolicy: 'Never', containers, ...spec } })
}

/** Resolves with the pod when it is ready. */
export async function start(name, script, container, spec) {
  await create(name, script, container, spec)
  return cluster.waitFor(`pod/${name}`, 'Ready')
}

/** Resolves when the container has ended. */
export async function run(name, script, container, spec) {
  await create(name, script, container, spec)
  const { status } = await cluster.waitFor(`pod/${name}`, ({ status }) => ['Succeeded', 'Failed'].includes(status.phase))
  return { ...status.containerStatuses[0].state.terminated, log: (await cluster.client.logs(`pod/${name}`)).trim() }
}

export async function exec(name, script) {
  const { stdout, stderr } = await cluster.client.exec(`pod/${name}`, ['sh', '-c', script])
  return (stdout + stderr).trim()
}

export const selecting = (name) => ({ selector: { pods: { default: [name] } } })

export async function underFault(name, fault, work) {
  const { id } = await cluster.chaos.inject({ ...selecting(name), ...fault })
  return work().finally(() => cluster.chaos.heal(id))
}

/** The pod fields that select an engine. */
export async function onEngine(name) {
  await cluster.apply({ apiVersion: 'node.k8s.io/v1', kind: 'RuntimeClass', metadata: { name }, handler: name })
  return { runtimeClassName: name }
}
