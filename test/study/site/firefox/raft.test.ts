process.env.TROUPE_BROWSER = 'firefox'
await import('../raft-browser.test.js')
