/**
 * The pods of a rootless cluster keep their volumes' files. Those of 0.4.0 have to be moved to the paths that upstream's kubelet uses, and
 * those of 0.5.0 are there already. The assertions are in volumes-cases.ts.
 */
import t from 'tap'
import { isolated, missingForOci } from '../support/oci.js'

const timeout = 300_000
t.setTimeout(2 * timeout)

for (const archive of ['acc79a6f-volumes', '93893610-volumes'])
  t.test(`the rootless pod in ${archive} keeps the files in its volumes`, { skip: missingForOci(), timeout }, async (t) => {
    const { args, remove } = isolated('subuids', new URL('./volumes-cases.js', import.meta.url), { ARCHIVE: archive })
    t.teardown(remove)
    await t.spawn('unshare', args, { timeout }, 'cases')
  })
