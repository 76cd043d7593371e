/** `troupe why`. */

import { CodedError, codeOf, messageOf } from '../../base/errors.js'
import { formatExplanation } from '../../kubernetes/why/format.js'
import type { WhyOptions } from '../../library/index.js'
import { exitCodes } from '../exit-codes.js'
import { registrationOf } from '../local-clusters/registry.js'
import { callWithin } from '../local-clusters/socket/call.js'
import { print } from '../output.js'

const timeoutMs = 30_000

interface Options extends WhyOptions {
  readonly name: string
  readonly all?: boolean
  readonly json?: boolean
}

export async function why(object: string, { name, all = false, json = false, ...options }: Options): Promise<number> {
  const { socket } = await registrationOf(name)
  const explanation = await callWithin(socket, 'why', { ref: object, ...options }, timeoutMs).catch((error: unknown) => {
    throw codeOf(error) === 'BadRequest' ? new CodedError('InvalidOption', messageOf(error)) : error
  })
  print(explanation, json, () => formatExplanation(explanation, { all }))
  return explanation.cut ? exitCodes.inconclusive : exitCodes.ok
}
