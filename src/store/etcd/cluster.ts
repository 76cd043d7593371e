/**
 * etcd's Cluster service. The set of replicas is fixed when the cluster is created, so a member can be added only for a replica that has
 * none. The peer URL, http://NAME:2380, names that replica, and its port is ignored. A new member starts as a learner and is promoted once
 * it has caught up.
 */
import type { ServiceApi } from './call.js'
import { EtcdError, status } from './errors.js'
import type { EtcdServer } from './server-context.js'

const refusal = (text: string) => new EtcdError(status.failedPrecondition, `etcdserver: ${text}`)

/** etcd's errors for the reasons in the store's 'MemberRefused'. */
const refusals: Readonly<Record<string, EtcdError>> = {
  NotFound: new EtcdError(status.notFound, 'etcdserver: member not found'),
  Exists: refusal('Peer URLs already exists'),
  NotLearner: refusal('can only promote a learner member'),
  TooFew: refusal('re-configuration failed due to not enough started members'),
}

export function createCluster({ store, access, header, members }: EtcdServer): ServiceApi<'etcdserverpb.Cluster'> {
  const known = (id: number) => {
    const member = members().find(({ ID }) => ID === id)
    if (!member) throw new EtcdError(status.notFound, 'etcdserver: member not found')
    return member
  }
  const change = (action: 'add' | 'remove' | 'promote', name: string): Promise<number> =>
    store.changeMember(action, name).catch((error: { readonly details?: { readonly reason?: string } }) => {
      throw refusals[error.details?.reason ?? ''] ?? error
    })
  return {
    async 'etcdserverpb.Cluster/MemberList'({ linearizable }) {
      if (linearizable) await store.readBarrier()
      return { header: header(), members: members() }
    },
    async 'etcdserverpb.Cluster/MemberAdd'({ peerURLs }, call) {
      access.checkAdmin(call)
      const [url = ''] = peerURLs
      const name = /^https?:\/\/([^/:]+):\d+$/.exec(url)?.[1]
      if (peerURLs.length !== 1 || !store.peers.some((peer) => peer.name === name))
        throw new EtcdError(status.invalidArgument, 'etcdserver: given member URLs are invalid')
      const id = await change('add', name ?? '')
      await store.readBarrier()
      return { header: header(), member: members().find(({ ID }) => ID === id), members: members() }
    },
    async 'etcdserverpb.Cluster/MemberRemove'({ ID }, call) {
      access.checkAdmin(call)
      await change('remove', known(ID).name ?? '')
      await store.readBarrier()
      return { header: header(), members: members() }
    },
    async 'etcdserverpb.Cluster/MemberUpdate'({ ID, peerURLs }, call) {
      access.checkAdmin(call)
      if (peerURLs.length === 0 || peerURLs.some((url) => !/^[a-z]+:\/\/[^/]+$/.test(url)))
        throw new EtcdError(status.invalidArgument, 'etcdserver: given member URLs are invalid')
      const { name = '' } = known(ID)
      const taken = members().some((one) => one.ID !== ID && one.peerURLs?.some((url) => peerURLs.includes(url)))
      if (taken) throw refusal('Peer URLs already exists')
      await store.updateMember({ id: ID, name, peerUrls: peerURLs })
      return { header: header(), members: members() }
    },
    async 'etcdserverpb.Cluster/MemberPromote'({ ID }, call) {
      access.checkAdmin(call)
      const { isLearner, name = '' } = known(ID)
      if (!isLearner) throw refusal('can only promote a learner member')
      if (!(await store.isCaughtUp(ID))) throw refusal('can only promote a learner member which is in sync with leader')
      await change('promote', name)
      await store.readBarrier()
      return { header: header(), members: members() }
    },
  }
}
