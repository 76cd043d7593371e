process.env.TROUPE_BROWSER = 'firefox'
await import('../browser.test.js')
