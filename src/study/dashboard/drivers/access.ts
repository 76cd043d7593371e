/** Decides which requests the dashboard accepts. */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { CodedError } from '../../../base/errors.js'

const ticketMs = 120_000

const newSecret = (): string => randomBytes(24).toString('base64url')

/** The Host check stops DNS rebinding. Any port is accepted, so that an SSH tunnel works. */
export function checkSource({ headers: { host = '', origin } }: IncomingMessage): void {
  if (!/^(127\.0\.0\.1|localhost|\[::1\])(:\d+)?$/.test(host))
    throw new CodedError('Forbidden', 'The Host header must be 127.0.0.1, localhost or [::1]')
  if (origin !== undefined && origin !== `http://${host}`) throw new CodedError('Forbidden', 'Requests from another origin are refused')
}

export class Credentials {
  readonly token = newSecret()
  readonly #tickets = new Set<string>()

  /** A secret that can be exchanged for the token once. It is for a browser's command line, which other users can read. */
  issueTicket(): string {
    const ticket = newSecret()
    this.#tickets.add(ticket)
    setTimeout(() => this.#tickets.delete(ticket), ticketMs).unref()
    return ticket
  }

  /** Returns the token for a ticket or for the token itself. */
  exchange(secret = ''): string {
    if (!this.#tickets.delete(secret)) this.check(secret)
    return this.token
  }

  check(secret = ''): void {
    const given = Buffer.from(secret)
    const expected = Buffer.from(this.token)
    if (given.length !== expected.length || !timingSafeEqual(given, expected))
      throw new CodedError('Unauthorized', 'The token is missing or wrong. Open the URL that "troupe dashboard" prints')
  }
}
