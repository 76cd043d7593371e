import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { baseImageArchive, baseImagePath } from '../support/podman.js'
import { testOnDebian } from './linux.js'

testOnDebian('docker.mjs', {
  user: 'dev',
  flags: '--in docker --base-image localhost/base',
  async prepare(project) {
    writeFileSync(join(project, 'base.tar'), await baseImageArchive())
    return `usermod --append --groups docker dev; docker import --change '${baseImagePath}' base.tar localhost/base`
  },
})
