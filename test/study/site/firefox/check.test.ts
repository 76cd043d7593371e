process.env.TROUPE_BROWSER = 'firefox'
await import('../check-browser.test.js')
