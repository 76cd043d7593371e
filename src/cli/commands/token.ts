/** `troupe token`. */
import { exitCodes } from '../exit-codes.js'
import { print, table } from '../output.js'
import { type ControlOptions, send } from './control.js'

interface CreateOptions extends ControlOptions {
  readonly ttl?: number
  readonly description?: string
  readonly printJoinCommand?: boolean
}

export async function create(options: CreateOptions): Promise<number> {
  const { ttl, description = '', printJoinCommand, json = false } = options
  const created = await send(options, 'tokens.create', { description, ...(ttl === undefined ? {} : { ttlMs: ttl }) })
  if (printJoinCommand && created.server.startsWith('https://127.'))
    process.stderr.write('Only this machine can reach the cluster. For other hosts, start one with "troupe up --advertise-address IP".\n')
  print(created, json, ({ token, joinCommand }) => (printJoinCommand ? joinCommand : token))
  return exitCodes.ok
}

export async function list(options: ControlOptions): Promise<number> {
  print(await send(options, 'tokens.list'), options.json === true, (tokens) =>
    table(
      ['ID', 'EXPIRES', 'DESCRIPTION'],
      tokens.map(({ id, expires = 'never', description = '-' }) => [id, expires, description.replace(/\p{Cc}/gu, ' ')]),
    ),
  )
  return exitCodes.ok
}

export async function remove(options: ControlOptions, token: string): Promise<number> {
  await send(options, 'tokens.delete', { token })
  process.stderr.write(`Deleted token "${token.split('.')[0]}"\n`)
  return exitCodes.ok
}
