process.env.TROUPE_BROWSER = 'firefox'
await import('../manual-browser.test.js')
