import { statSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createFileVolumes } from '../../../../src/kubernetes/node/kubelet/drivers/volumes.js'
import { volumeContent } from '../../../../src/kubernetes/node/kubelet/volumes.js'
import { noFileModes } from '../../../support/platform.js'

const volume = { name: 'v', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }
const cases = [
  ['no user', {}, {}, [0o644, 0, 0]],
  ['runAsUser', { runAsUser: 1000 }, {}, [0o600, 1000, 0]],
  ['fsGroup', { fsGroup: 2000 }, {}, [0o640, 0, 2000]],
  ['both', { runAsUser: 1000, fsGroup: 2000 }, {}, [0o640, 1000, 2000]],
  ['two users', { runAsUser: 1000 }, { runAsUser: 1001 }, [0o644, 0, 0]],
]

for (const [name, securityContext, ofInit, asRoot] of cases)
  t.test(`mode and owner of a token file with ${name}`, { skip: noFileModes }, async (t) => {
    const pod = { spec: { securityContext, initContainers: [{ securityContext: ofInit }], containers: [{}] } }
    const directory = await createFileVolumes().setUp(t.testdir(), await volumeContent(volume, { pod, token: async () => 'x' }))
    const { mode, uid, gid } = statSync(join(directory, 'token'))
    if (process.getuid?.() === 0) t.strictSame([mode & 0o777, uid, gid], asRoot)
    else t.equal(mode & 0o444, 0o444, 'readable by any user of the container')
  })
