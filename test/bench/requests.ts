/** The request cases of the API benchmark: create, update, get and delete one object, and list 500. */
import { type Access, ask, type Connection, connect } from './client.js'

export interface Server {
  readonly access: Access
  /** A suffix for result descriptions. Empty for Troupe's server. */
  readonly label: string
}

export interface Case {
  readonly what: string
  /** Sends one request on the i-th connection. Returns false if no objects are left to operate on. */
  readonly once: (connection: Connection, i: number) => Promise<boolean>
}

/** The list size: the ConfigMaps created here plus kube-root-ca.crt, which a controller adds to every namespace. */
const listed = 500
const data = { data: { key: 'x'.repeat(100) } }

export const configMap = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, ...data })
export const pathOf = (namespace: string) => `/api/v1/namespaces/${namespace}/configmaps`

/** Creates the namespaces and the objects to read. Namespace names include the PID, so that a server can be measured again. */
export async function prepare({ access }: Server): Promise<void> {
  const connection = connect(access)
  for (const name of ['listed', 'changed', 'watched'])
    await ask(connection, 'POST', '/api/v1/namespaces', { metadata: { name: own(name) } })
  for (let i = 0; i < listed - 1; i++) await ask(connection, 'POST', pathOf(own('listed')), configMap(`cm-${i}`))
  connection.close()
}

export const own = (name: string) => `${name}-${process.pid}`

let names = 0

/** The cases must run in this order, because update and delete use the objects from create. */
export function casesFor(_server: Server): Case[] {
  const made: string[] = []
  const at = (name: string) => `${pathOf(own('changed'))}/${name}`
  const done = async (request: Promise<unknown>) => {
    await request
    return true
  }
  let changes = 0
  return [
    {
      what: 'create',
      async once(to) {
        const name = `cm-${names++}`
        await ask(to, 'POST', pathOf(own('changed')), configMap(name))
        made.push(name)
        return true
      },
    },
    {
      what: 'update',
      once: (to, i) => {
        const name = made[i] ?? ''
        return done(ask(to, 'PUT', at(name), { ...configMap(name), data: { key: `${changes++}`.padStart(100, 'x') } }))
      },
    },
    { what: 'get', once: (to) => done(ask(to, 'GET', `${pathOf(own('listed'))}/cm-${names++ % (listed - 1)}`)) },
    { what: `list of ${listed}`, once: (to) => done(ask(to, 'GET', pathOf(own('listed')))) },
    {
      what: 'delete',
      async once(to) {
        const name = made.pop()
        if (name !== undefined) await ask(to, 'DELETE', at(name))
        return name !== undefined
      },
    },
  ]
}
