/** Operators in their own pods, without root. pods-cases.ts has the cases. */
import { existsSync } from 'node:fs'
import t from 'tap'
import { findTool } from '../../../src/base/machine/host-tools.js'
import { isolated, missingForOci } from '../../support/oci.js'

const helm = findTool('helm')
const skip =
  missingForOci() ||
  (!helm && 'Helm is missing: micromamba install kubernetes-helm') ||
  (!existsSync('/usr/bin/python3') && 'Python is missing: apt-get install python3')

t.setTimeout(900_000)
t.test('an operator in pods', { skip, timeout: 900_000 }, async (t) => {
  const { args, remove } = isolated('subuids', new URL('./pods-cases.js', import.meta.url), { HELM: helm ?? '' })
  t.teardown(remove)
  await t.spawn('unshare', args, { timeout: 900_000 }, 'cases')
})
