// Places orders until its stdin closes, and then lists them. It prints each request and its result, which Troupe checks.
import { setTimeout as sleep } from 'node:timers/promises'

const print = (type, f, value) => console.log(JSON.stringify({ process: 0, type, f, value }))

async function request(f, method, order) {
  print('invoke', f, order)
  try {
    const response = await fetch(`http://127.0.0.1:30081/${order ?? ''}`, { method, signal: AbortSignal.timeout(5000) })
    if (!response.ok) throw new Error(response.statusText)
    print('ok', f, order ?? (await response.json()))
  } catch {
    print('info', f, order)
  }
}

let isOpen = true
process.stdin.resume().on('end', () => (isOpen = false))
for (let order = 1; isOpen; order++) {
  await request('add', 'POST', order)
  await sleep(100)
}
await request('read', 'GET')
