#!/usr/bin/env node
// Service files and scripts may start the command by this path. An import would first scan the file for exports.
import { createRequire } from 'node:module'

createRequire(import.meta.url)('./celeriac.cjs')
