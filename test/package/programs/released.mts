/** Uses of the types of release 0.1.0, which must keep compiling. */
import type { V1ConfigMap, V1Pod } from '@kubernetes/client-node'
import type { Cluster, ObjectOf, ObjectRef, Unstructured, WaitCondition } from 'troupe'

interface Website {
  apiVersion: string
  kind: string
  metadata: { name: string }
  spec: { html: string }
}
declare const cluster: Cluster
declare const website: Website
declare const model: V1Pod
declare const anything: ReturnType<typeof JSON.parse>
declare const use: <T>(value: T) => void
const { client } = cluster

const literal = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data: { a: '1' } }
const created = await client.create(literal)
created.data = { b: created.binaryData.c }
use(created.metadata.uid)
use((await cluster.waitFor(literal, (one) => one.data.later)).data.later)
use((await client.create(anything)).status.phase)
use((await cluster.waitFor(anything, (one) => one.status.phase)).status.phase)
use((await client.create(literal as object)).data.a)

use<Website>(await client.create<Website>({ kind: 'Website' }))
use<V1ConfigMap>(await client.create(literal))
use<V1Pod>(await client.create(model))
use<string>((await client.create(model)).metadata.name)
use<string>((await client.create(model)).spec.containers[0].image)
use<Website>(await cluster.waitFor<Website>(literal, (one) => one.spec.html))
use<Website>(await cluster.waitFor<Website>('website/home', (one) => one.spec.html))
use<Unstructured>(await cluster.waitFor(website, (one: Unstructured) => one.status.ready))
use((await cluster.waitFor(website, (one) => one.status.ready)).metadata.uid)

const pod = await client.get('pod/web')
const running = await cluster.waitFor(pod, (one) => one.status.containerStatuses[0].restartCount > 0)
use<string>(running.status.podIP)
running.spec.tolerations.push({ key: 'a' })
running.spec.nodeName = 'other'
running.status = { phase: 'Failed' }
running.metadata.labels = { a: 'b' }
delete running.metadata.resourceVersion
use<Unstructured>(await client.update(running))
use<typeof pod>(await client.update(pod))
use<undefined>(await cluster.waitFor(pod, 'deleted'))
use((await client.get(pod)).status.anything)
for (const applied of await cluster.apply('web.yaml')) use((await cluster.waitFor(applied, 'Ready')).status.anything)

export const nameOf = (ref: ObjectRef): string => (typeof ref === 'string' ? ref : ref.metadata.name)
export const waitFor = (ref: ObjectRef, condition: WaitCondition<Unstructured>): Promise<Unstructured> => cluster.waitFor(ref, condition)
export const ready = <Ref extends ObjectRef>(ref: Ref): Promise<ObjectOf<Ref>> => cluster.waitFor(ref, 'Ready')
export const create = <T extends object>(object: T): Promise<T> => client.create(object)
export const createAny = async <T extends object>(object: T) => (await client.create(object)).metadata.name
export const settled = async <T extends Website>(object: T) => (await cluster.waitFor(object, 'Ready')).metadata.uid
