process.env.TROUPE_BROWSER = 'firefox'
await import('../views-browser.test.js')
