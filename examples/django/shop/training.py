from celeriac import Dataset, dag, ops


@dag
def train_returns(orders: Dataset) -> None:
    train, test = ops.split(orders, test=0.2)
    model = ops.logistic_regression(train, target="returned")
    report = ops.evaluate(ops.predict(test, model), target="returned")
    ops.deploy(model, report, name="returns", alias="champion", when=report.auc > 0.7)
