/** A program that compiles against commit acc79a6f, the release 0.4.0. */
import type { V1Deployment } from '@kubernetes/client-node'
import * as troupe from 'troupe'
import { supervisor } from 'troupe/actors'
import * as labs from 'troupe/labs'
import * as sim from 'troupe/sim'

declare const use: <T>(value: T) => void

// Options and results
const cluster = await troupe.createCluster({
  nodeNames: ['a'],
  nodeMounts: ['/a:/b:ro'],
  nodeCapacity: ['cpu=4'],
  nodeKubeletArgs: ['a:max-pods=20'],
  publish: ['8080:80'],
  contextName: 'mine',
  registryMirrors: ['docker.io=http://localhost:5000'],
  insecureRegistries: ['localhost:5000'],
})
use(cluster.publishedPorts?.map(({ protocol, address, hostPort }: troupe.PublishedPort): string => `${protocol} ${address}:${hostPort}`))
use<number | undefined>((await cluster.settled()).eventsExpireInMs)
const chaos = await cluster.chaos.run({ name: 'a', duration: '5s', steps: [], contention: true, optionalContests: ['node ports'] }).result
use(chaos.contention?.contests.map(({ name, rounds, operations, unknown }): [string, ...number[]] => [name, rounds, operations, unknown]))
use(chaos.diagnostics?.logs.flatMap(({ pod, container, lines }): string[] => [pod, container, ...lines]))
use(chaos.hidden?.map(({ filter, count }): [string, number] => [filter, count]))
await sim.checkManifests('app', { exclude: ['tests/*'], failOn: ['webhook-lockout'] })

// Labs
const adversary: labs.Adversary = async (run: labs.SteeredRun, notes) => {
  const [message]: readonly labs.MessageInFlight[] = run.messages
  const status: labs.ActorStatus = run.actor(message.to)
  notes.set('incarnation', status.incarnation)
  if (!(await run.duplicate(message))) run.skip('a copy')
  return run.fork()
}
const runners: labs.Runner[] = [labs.steer(adversary), labs.runWithEchoes, labs.runWithOldCopies, labs.runWithRareCrashes]
const systematic: labs.SystematicBounds = { deviations: 1, steps: 1000 }
const labTest: labs.LabTest = {
  name: 'a',
  points: 1,
  seeds: 1,
  systematic,
  system: (solution: labs.Solution) => ({
    root: supervisor({ server: labs.castOnly(solution.server) }),
    scenario: async (system) => labs.ask(system, 'server', 'run', await system.choose(['a', 'b'])),
  }),
}
const tests = [labs.withShortTimeouts(labTest), ...runners.map((runner) => ({ ...labTest, runner }))]
use<labs.Lab>(labs.defineLab({ name: 'a', title: 'A', goal: 'B', exports: ['server'], page: '', skeleton: '', tests }))

// Objects with declared types
const { client } = cluster
interface Site {
  apiVersion: 'example.com/v1'
  kind: 'Site'
  metadata: { name: string }
  spec: { html: string; replicas: number; mode: 'live' | 'draft'; routes: { path: string; weight?: number }[] }
  status?: { visits: number }
}
declare const site: Site
declare const deployment: V1Deployment

// None of these would compile if a required field were optional, `any` or a wider type.
const read = await client.get(site)
use<Site[]>([read, await client.patch(site, {}), await client.update(read), ...(await cluster.apply(site))])
use<number>(read.spec.replicas + 1)
use(read.spec.html.split(',').map((part) => part.trim()))
use(read.spec.routes.filter((route) => route.weight > 0).map(({ path }) => path))
use<number>({ live: 1, draft: 2 }[read.spec.mode])
use((): number => {
  switch (read.spec.mode) {
    case 'live':
      return 1
    case 'draft':
      return 2
  }
})
// @ts-expect-error It is a number.
read.spec.replicas = 'many'
const [first, second] = await cluster.apply([site, deployment])
use<[Site, string[]]>([first, second.spec.template.spec.containers])
use([read.spec.routes, first.spec.routes].flat().map(({ path }) => path.length))

// A reference as text has no such type, and a type argument gives exactly its type.
// @ts-expect-error It is a Pod.
use<Site>(await client.get('pod/web'))
// @ts-expect-error The file can hold anything.
use<Site[]>(await cluster.apply('sites.yaml'))
use<Site[]>(await cluster.apply<Site>('sites.yaml'))
use(async <T extends Site>(file: string) => (await cluster.apply<T>(file)).map(({ spec }) => spec))
use(async <T extends Site>(name: string) => (await client.get<T>(name)).spec)
use(async <T extends Site>() => (await client.get<T, 'site/home'>('site/home')).spec)
use(async <T extends Site, Ref extends string>(name: Ref) => (await client.get<T, Ref>(name)).metadata)
use(async <T extends Site>() => (await client.list<T>('sites')).map(({ spec }) => spec))
use(async <Name extends string>(name: Name) => (await client.get(`pod/${name}`)).metadata.name)
use(async (): Promise<troupe.Unstructured[]> => [await client.get('site/home'), ...(await cluster.apply('sites.yaml'))])
use(<T extends Site>(name: string): Promise<troupe.ObjectOf<string, T>> => client.get<T>(name))
