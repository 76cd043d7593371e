/** An object keeps its type through every call that returns it, and client-node's models are accepted. */
import type { V1Deployment, V1NetworkPolicy, V1Pod } from '@kubernetes/client-node'
import type { Cluster, Unstructured } from 'troupe'

interface Website {
  apiVersion: 'example.com/v1'
  kind: 'Website'
  metadata: { name: string; labels: { team: string } }
  spec: { html: string }
  status?: { visits: number }
}
type Alias = { [Field in keyof Website]: Website[Field] }
declare const cluster: Cluster
declare const website: Website
declare const model: V1Pod
declare const use: <T>(value: T) => void
const { client } = cluster

const created = await client.create(website)
use<Website>(created)
use<Website>(await cluster.waitFor(created, (one) => one.status.visits > 0))
// @ts-expect-error It is a string.
use<number>(created.spec.html)
// @ts-expect-error It is a string.
use<number>((await client.create(website as Alias)).spec.html)
// @ts-expect-error It is a number.
await cluster.waitFor(website, (one) => one.status.visits.length)
// @ts-expect-error With a type argument, there is no such field.
use((await client.create<Website>(website)).spec.htlm)
// @ts-expect-error It is no object.
await client.create('website/home')

const [first, second] = await cluster.apply([website, model])
const sites = [
  first,
  await client.get(website),
  await client.get(created, { subresource: 'status' }),
  await client.patch(website, {}, { type: 'merge' }),
  await client.patch(created, {}, { subresource: 'status' }),
  ...(await cluster.apply(website)),
  ...(await cluster.apply([1, 2].map(() => created))),
] as const
use<readonly Website[]>(sites)
// The callbacks have no annotations, so they compile only if no field is `any`.
use(sites.map(({ spec }) => spec.html.split('').map((letter) => letter)))
// @ts-expect-error It is a number.
use<string>((await client.get(await client.get(website))).status.visits)
use(second.spec.containers.map(({ name }) => name))
use((await cluster.apply([website, created])).map(({ spec }) => spec.html.split('').map((letter) => letter)))
use<Website[]>(await cluster.apply<Website>('sites.yaml'))
// @ts-expect-error A Scale is no Website.
use<Website>(await client.get(website, { subresource: 'scale' }))
// @ts-expect-error The file can hold any number of objects.
use<Website>((await cluster.apply(['crds.yaml', website]))[1])

let latest = await client.get(website)
latest = await client.update(latest)
latest = await client.patch(latest, {})
latest = await cluster.waitFor(latest, 'Ready')
latest = await cluster.waitFor(website, 'Ready')
latest = await client.create(website)
let untyped = await client.get<Unstructured>(website)
delete untyped.status
untyped = await client.get('website/home')
delete (await client.patch<Unstructured>(website, {})).spec
delete (await cluster.apply<Unstructured>(website))[0].spec.html

const pod = await client.get('pod/web')
use<typeof pod>(await cluster.waitFor(pod, 'Ready'))
// @ts-expect-error It is a string.
use<number>((await cluster.waitFor(pod, 'Ready')).status.podIP)
use<undefined>(await cluster.waitFor(pod, 'delete'))

const ready = await cluster.waitFor(model, (one) => one.status.phase === 'Running')
use<string>(ready.status.startTime)
// @ts-expect-error It is a string.
use<number>(ready.spec.nodeName)
use<string>((await client.update(model)).spec.nodeName)
await Promise.all([client.get(model), client.patch(model, {}), client.logs(model), client.delete(model), cluster.pods.crash(model)])
await cluster.apply([model])
use<V1Deployment>(await client.get<V1Deployment>('deployment/web'))
const policy = await client.create({} as V1NetworkPolicy)
use<string>(policy.spec.ingress[0].from[0].ipBlock.cidr)
// @ts-expect-error It is no object.
await cluster.waitFor(1, 'Ready')
