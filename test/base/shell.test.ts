import t from 'tap'
import { shellOf } from '../../src/base/shell.js'

t.test("the user's shell is recognized", async (t) => {
  const [sh, powerShell, cmd] = ["export A='C:\\a b'", "$env:A = 'C:\\a b'", 'set "A=C:\\a b"']
  const windows = { USERPROFILE: 'C:\\Users\\me', PSModulePath: 'C:\\Program Files\\WindowsPowerShell\\Modules' }
  const inPowerShell = { ...windows, PSModulePath: `C:\\Users\\me\\Documents\\PowerShell\\Modules;${windows.PSModulePath}` }
  for (const [name, platform, env, line] of [
    ['no SHELL', 'linux', { PROMPT: '%' }, sh],
    ['zsh', 'darwin', { SHELL: '/bin/zsh' }, sh],
    ['PowerShell on macOS', 'darwin', { SHELL: '/usr/local/bin/pwsh' }, powerShell],
    ['PowerShell', 'win32', inPowerShell, powerShell],
    ['npm in PowerShell', 'win32', { ...inPowerShell, PROMPT: '$P$G' }, powerShell],
    ['cmd.exe', 'win32', { ...windows, PROMPT: '$P$G' }, cmd],
    ['npm in Git Bash', 'win32', { ...windows, MSYSTEM: 'MINGW64', PROMPT: '$P$G' }, sh],
    ['SHELL decides', 'win32', { ...inPowerShell, SHELL: 'cmd' }, cmd],
  ] as const)
    t.equal(shellOf({ platform, env }).setVariable('A', 'C:\\a b'), line, name)
})
