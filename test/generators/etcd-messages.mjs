/**
 * Generates src/store/etcd/generated/messages.ts from the .proto files of the installed etcd3 package, using only field names, numbers and types.
 * That package lacks the lock and election services, so their published definitions are declared here.
 *
 *   node test/generators/etcd-messages.mjs
 */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import protobuf from 'protobufjs'

const lock = `
syntax = "proto3";
package v3lockpb;
service Lock { rpc Lock(LockRequest) returns (LockResponse); rpc Unlock(UnlockRequest) returns (UnlockResponse); }
message LockRequest { bytes name = 1; int64 lease = 2; }
message LockResponse { etcdserverpb.ResponseHeader header = 1; bytes key = 2; }
message UnlockRequest { bytes key = 1; }
message UnlockResponse { etcdserverpb.ResponseHeader header = 1; }
`
const election = `
syntax = "proto3";
package v3electionpb;
service Election {
  rpc Campaign(CampaignRequest) returns (CampaignResponse);
  rpc Proclaim(ProclaimRequest) returns (ProclaimResponse);
  rpc Leader(LeaderRequest) returns (LeaderResponse);
  rpc Observe(LeaderRequest) returns (stream LeaderResponse);
  rpc Resign(ResignRequest) returns (ResignResponse);
}
message CampaignRequest { bytes name = 1; int64 lease = 2; bytes value = 3; }
message LeaderKey { bytes name = 1; bytes key = 2; int64 rev = 3; int64 lease = 4; }
message CampaignResponse { etcdserverpb.ResponseHeader header = 1; LeaderKey leader = 2; }
message LeaderRequest { bytes name = 1; }
message LeaderResponse { etcdserverpb.ResponseHeader header = 1; mvccpb.KeyValue kv = 2; }
message ResignRequest { LeaderKey leader = 1; }
message ResignResponse { etcdserverpb.ResponseHeader header = 1; }
message ProclaimRequest { LeaderKey leader = 1; bytes value = 2; }
message ProclaimResponse { etcdserverpb.ResponseHeader header = 1; }
`

const root = new protobuf.Root()
const proto = (name) => readFileSync(new URL(`../../node_modules/etcd3/proto/${name}.proto`, import.meta.url), 'utf8')
for (const text of [proto('kv'), proto('auth'), proto('rpc'), lock, election]) protobuf.parse(text, root, { keepCase: true })
root.resolveAll()

const messages = []
const services = []
const visit = (space) => {
  for (const one of space.nestedArray ?? []) {
    if (one instanceof protobuf.Type) messages.push(one)
    if (one instanceof protobuf.Service) services.push(one)
    if (one instanceof protobuf.Namespace) visit(one)
  }
}
visit(root)
messages.sort((a, b) => (a.name < b.name ? -1 : 1))
services.sort((a, b) => (a.fullName < b.fullName ? -1 : 1))

const scalars = {
  string: 'string',
  bytes: 'Uint8Array',
  bool: 'boolean',
  int64: 'number',
  uint64: 'number',
  int32: 'number',
  uint32: 'number',
}
const typeOf = (field) => (field.resolvedType instanceof protobuf.Enum ? 'int32' : (field.resolvedType?.name ?? field.type))
const table = messages.map((message) => {
  const fields = message.fieldsArray.map((field) => `${field.name} ${field.id} ${field.repeated ? '*' : ''}${typeOf(field)}`)
  return `  ${message.name}: '${fields.join(', ')}',`
})
const interfaces = messages.map((message) => {
  const fields = message.fieldsArray.map((field) => {
    const type = scalars[typeOf(field)] ?? typeOf(field)
    const isMessage = !scalars[typeOf(field)]
    return `  ${field.name}${isMessage && !field.repeated ? '?' : ''}: ${field.repeated ? `readonly ${type}[]` : type}${isMessage && !field.repeated ? ' | undefined' : ''}`
  })
  return fields.length === 0
    ? `export type ${message.name} = Record<never, never>`
    : `export interface ${message.name} {\n${fields.join('\n')}\n}`
})
const methods = services.flatMap((service) =>
  service.methodsArray.map((method) => {
    const kind = method.requestStream ? 'both' : method.responseStream ? 'responses' : 'none'
    return `  '${service.fullName.slice(1)}/${method.name}': { request: '${method.resolvedRequestType.name}', response: '${method.resolvedResponseType.name}', streams: '${kind}' },`
  }),
)

const target = new URL('../../src/store/etcd/generated/messages.ts', import.meta.url)
writeFileSync(
  target,
  `/**
 * The messages and methods of etcd's v3 API: written by test/generators/etcd-messages.mjs, not by hand. A field is "name number type", a
 * repeated one has a star; enumerations are numbers; codec.ts reads the tables.
 */

export const messages = {
${table.join('\n')}
} as const

export const methods = {
${methods.join('\n')}
} as const

/** Every message as TypeScript sees it. 64-bit integers are numbers. */
export interface Messages {
${messages.map(({ name }) => `  ${name}: ${name}`).join('\n')}
}

${interfaces.join('\n\n')}
`,
)
execFileSync('npx', ['biome', 'format', '--write', target.pathname], { stdio: 'inherit' })
