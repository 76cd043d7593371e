/** Draws installations of a real provisioner, for which the built-in one must stand in only if it is absent or cannot start. */
import type { Random } from '../../../../../base/random.js'
import { localPath, minikube } from './draw.js'

/** What an installation amounts to. */
export type Presence = 'absent' | 'broken' | 'present'

export interface Installation {
  readonly provisioner: string
  readonly presence: Presence
  readonly container: object
  /** The subject and the rule of its ClusterRoleBinding. */
  readonly subject: object
  readonly rule: object
  /** If set, it is a Deployment without pods. Otherwise it is a pod. */
  readonly replicas?: number
  readonly status?: object
}

const account = { kind: 'ServiceAccount', namespace: 'default', name: 'default' }
const rule = { apiGroups: [''], resources: ['persistentvolumes'], verbs: ['create'] }

function variantsOf(provisioner: string, program: string): Partial<Installation>[] {
  const container = { name: 'main', image: `example.com/${program}:1` }
  const inState = (state: object, lastState = {}): Partial<Installation> => ({
    status: { containerStatuses: [{ name: 'main', image: container.image, imageID: '', ready: false, restartCount: 0, state, lastState }] },
  })
  const failedStart = { terminated: { reason: 'StartError', exitCode: 128 } }
  const configured = (name: string): Partial<Installation>[] => [
    { container: { ...container, args: [`--provisioner-name=${name}`] } },
    { container: { ...container, env: [{ name: 'PROVISIONER_NAME', value: name }] } },
  ]
  const present: Partial<Installation>[] = [
    { container: { name: program, image: 'other' } },
    { container: { name: 'main', image: 'other', command: [`/bin/${program}`] } },
    ...configured(provisioner),
    { subject: { kind: 'User', name: 'system:serviceaccount:default:default' } },
    { subject: { kind: 'Group', name: 'system:serviceaccounts:default' } },
    { rule: { apiGroups: ['*'], resources: ['*'], verbs: ['*'] } },
    { replicas: 1 },
    inState({ running: {} }, failedStart),
    inState({ waiting: { reason: 'CrashLoopBackOff' } }, { terminated: { reason: 'Error', exitCode: 1 } }),
  ]
  const absent: Partial<Installation>[] = [
    ...configured('other'),
    { subject: { ...account, namespace: 'other' } },
    { subject: { kind: 'Group', name: 'other' }, replicas: 1 },
    ...['apiGroups', 'resources', 'verbs'].map((field) => ({ rule: { ...rule, [field]: ['other'] } })),
    { replicas: 0 },
    { status: { phase: 'Failed' } },
  ]
  const broken = [inState({ waiting: { reason: 'ErrImagePull' } }), inState({ waiting: { reason: 'CrashLoopBackOff' } }, failedStart)]
  return Object.entries({ present, absent, broken }).flatMap(([presence, some]) =>
    some.map((variant) => ({ container, presence: presence as Presence, ...variant })),
  )
}

export function drawInstallations(random: Random): Installation[] {
  const [provisioner, program] = random.pick([
    [localPath, 'local-path-provisioner'],
    [minikube, 'storage-provisioner'],
  ] as const)
  return variantsOf(provisioner, program).map((variant) => ({ provisioner, subject: account, rule, ...variant }) as Installation)
}
