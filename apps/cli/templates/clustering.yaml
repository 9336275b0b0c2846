# No labels: which flowers are alike?
# Data: UCI 53 (R. A. Fisher, 1936), CC BY 4.0.
name: flower-clusters
dag:
  operator_rels:
    read: [scale]
    scale: [train]
    train: [evaluate, deploy]
    evaluate: [deploy]
  operator_details:
    read:
      algo_name: read_file
      params: { path: clustering.csv }
    scale: # else the column with the largest numbers decides the distances
      algo_name: standardize
    train: # learns from the numeric columns
      algo_name: kmeans
      params: { n_clusters: 3, random_state: 0 }
    evaluate: # the target is optional: known groups to compare the clusters with
      algo_name: evaluate_clusters
      params: { target: category }
    deploy:
      algo_name: deploy
      params: { name: flower-clusters }
