export { PythonPool as ChildPool } from './python-pool.ts'
