import admin from './admin.json'
import canvas from './canvas.json'
import common from './common.json'
import dags from './dags.json'
import data from './data.json'
import editor from './editor.json'
import experiments from './experiments.json'
import fleet from './fleet.json'
import forms from './forms.json'
import home from './home.json'
import iris from './iris.json'
import models from './models.json'
import operations from './operations.json'
import preview from './preview.json'
import runs from './runs.json'
import schedules from './schedules.json'
import server from './server.json'
import signIn from './sign-in.json'
import table from './table.json'
import tasks from './tasks.json'

export const texts = {
  admin,
  canvas,
  common,
  dags,
  data,
  editor,
  experiments,
  fleet,
  forms,
  home,
  iris,
  models,
  operations,
  preview,
  runs,
  schedules,
  server,
  signIn,
  table,
  tasks,
}
