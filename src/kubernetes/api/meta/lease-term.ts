/** One unbroken period for which a holder has a Lease. Elected actors send theirs with each request, as a fencing token. */
export interface LeaseTerm {
  readonly namespace: string
  readonly name: string
  readonly holderIdentity: string
  readonly acquireTime: string
}

export const leaseTermHeader = 'x-troupe-lease-term'

export const formatLeaseTerm = ({ namespace, name, acquireTime, holderIdentity }: LeaseTerm): string =>
  `${namespace} ${name} ${acquireTime} ${holderIdentity}`

export function parseLeaseTerm(text: string): LeaseTerm {
  const [namespace = '', name = '', acquireTime = '', ...holder] = text.split(' ')
  return { namespace, name, acquireTime, holderIdentity: holder.join(' ') }
}
