import t from 'tap'
import { besideFile } from '../../src/base/host-paths.js'

t.equal(besideFile('/etc/a.yaml', '$&.yaml'), '/etc/$&.yaml')
t.equal(besideFile('C:\\etc\\a.yaml', 'b.yaml'), 'C:\\etc\\b.yaml')
t.equal(besideFile('a.yaml', 'b.yaml'), 'b.yaml')
for (const absolute of ['/b', 'D:\\b', 'd:/b', '\\\\host\\share\\b']) t.equal(besideFile('etc/a.yaml', absolute), absolute)
