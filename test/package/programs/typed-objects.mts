/** An object keeps its exact type through every call that returns it, and client-node's models are accepted. */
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
/** Compiles only for a value of exactly this type, and so not for `any`. */
declare const exactly: <T>() => <Actual extends T>(value: 0 extends 1 & Actual ? never : [T] extends [Actual] ? Actual : never) => void
const { client } = cluster

const created = await client.create(website)
use<Website>(created)
exactly<string | undefined>()(created.metadata.uid)
exactly<string>()(created.spec.html)
exactly<Website['status']>()(created.status)
exactly<keyof Website>()('' as keyof typeof created)
use<Website>(await cluster.waitFor(created, (one) => one.status?.visits === 1))
exactly<string>()((await client.create(website as Alias)).spec.html)
// @ts-expect-error The status may be absent.
await cluster.waitFor(website, (one) => one.status.visits > 0)
// @ts-expect-error There is no such field.
use(created.spec.htlm)
exactly<Website>()(await client.create<Website>({ apiVersion: 'example.com/v1', kind: 'Website', metadata: { generateName: 'a-' } }))
// @ts-expect-error It is no object.
await client.create('website/home')
use((await client.create({ apiVersion: 'example.com/v1', kind: 'Website', metadata: { generateName: 'a-' } })).status.visits)

const [first, second] = await cluster.apply([website, model])
exactly<typeof created>()(first)
exactly<typeof created>()(await client.get(website))
exactly<typeof created>()(await client.get(created, { subresource: 'status' }))
exactly<typeof created>()(await client.patch(website, {}, { type: 'merge' }))
exactly<typeof created>()(await client.update(created))
exactly<(typeof created)[]>()(await cluster.apply(website))
exactly<(typeof created)[]>()(await cluster.apply([1, 2].map(() => created)))
exactly<string[] | undefined>()(second.spec?.containers.map(({ name }) => name))
exactly<Website[]>()(await cluster.apply<Website>('sites.yaml'))
// @ts-expect-error A Scale is no Website.
use<Website>(await client.get(website, { subresource: 'scale' }))
// @ts-expect-error The file can hold any number of objects.
use<Website>((await cluster.apply(['crds.yaml', website]))[1])

let latest = await client.get(website)
delete latest.status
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

let pod = await client.get('pod/web')
pod = await cluster.waitFor(pod, 'Ready')
exactly<string | undefined>()((await cluster.waitFor(pod, 'Ready')).status?.podIP)
use<undefined>(await cluster.waitFor(pod, 'delete'))

const ready = await cluster.waitFor(model, (one) => one.status?.phase === 'Running')
exactly<string | undefined>()(ready.status?.startTime)
exactly<string | undefined>()((await client.update(model)).spec?.nodeName)
await client.update(ready)
await Promise.all([client.get(model), client.patch(model, {}), client.logs(model), client.delete(model), cluster.pods.crash(model)])
await cluster.apply([model])
exactly<V1Deployment>()(await client.get<V1Deployment>('deployment/web'))
const policy = await client.create({} as V1NetworkPolicy)
exactly<string | undefined>()(policy.spec?.ingress?.[0].from?.[0].ipBlock?.cidr)
// @ts-expect-error It is no object.
await cluster.waitFor(1, 'Ready')

exactly<unknown>()(await client.raw('/version'))
exactly<boolean>()(await cluster.kill('scheduler'))
await cluster.stop({ graceMs: 0 })
// @ts-expect-error There is no such option.
await cluster.stop({ grace: 0 })
// @ts-expect-error It takes only its options.
await cluster.stop('SIGTERM')
