#!/usr/bin/env node
// CommonJS, because starting Node.js's loader of ES modules takes a sixth of a short command.
const launcher = `${__dirname}/../dist/bundles/launch.cjs`
if (require('node:fs').existsSync(launcher)) require(launcher)
else void import('../dist/launch/launch.js')
