/** The example application has routes of its own, outside `/api/v1`. */
import type { ApiRequest } from '@celeriac/client'
import type { IrisTrainingView, IrisView } from '@celeriac/contracts/http'
import type { FlowerTexts } from '../../models/iris.ts'

export const irisRequests = {
  list: (): ApiRequest<readonly IrisView[]> => ({ method: 'GET', path: '/api/iris/' }),
  create: (body: FlowerTexts): ApiRequest => ({ method: 'POST', path: '/api/iris/', body }),
  update: (id: number, body: FlowerTexts): ApiRequest => ({ method: 'PUT', path: `/api/iris/${id}/`, body }),
  remove: (id: number): ApiRequest => ({ method: 'DELETE', path: `/api/iris/${id}/` }),
  train: (body: object): ApiRequest<{ train_task_id: string }> => ({
    method: 'POST',
    path: '/api/train',
    body,
  }),
  getTraining: (id: string): ApiRequest<IrisTrainingView> => ({
    method: 'GET',
    path: '/api/train',
    query: { train_task_id: id },
  }),
  predict: (body: object): ApiRequest<{ predicted_cluster: number | null }> => ({
    method: 'POST',
    path: '/api/predict',
    body,
  }),
}
