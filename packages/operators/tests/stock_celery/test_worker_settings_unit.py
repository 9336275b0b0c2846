"""How `celeriac worker -A` reads an application's broker, store and delivery settings."""

import ssl
from types import SimpleNamespace

import pytest
from celery import Celery

from celeriac.celery_worker import Refusal
from celeriac.celery_worker.brokers import find_backend_store, find_broker_url
from celeriac.celery_worker.delivery import describe_delivery


def make_app(**settings):
    app = Celery(set_as_current=False)
    app.conf.update(settings)
    return app


@pytest.mark.parametrize(
    ("settings", "url"),
    [
        ({"result_backend": "redis://cache/2"}, "redis://cache:6379/2"),
        ({"result_backend": "redis://cache", "redis_password": "p@ss"}, "redis://:p%40ss@cache:6379/0"),
        ({"result_backend": "redis://", "redis_host": "::1", "redis_port": 1}, "redis://[::1]:1/0"),
        (
            {"result_backend": "redis://u:p@cache", "redis_backend_use_ssl": {"ssl_cert_reqs": ssl.CERT_REQUIRED}},
            "rediss://u:p@cache:6379/0?ssl_cert_reqs=CERT_REQUIRED",
        ),
        ({"result_backend": "redis://cache?db=3&socket_timeout=5"}, "redis://cache:6379/3"),
        (
            {"result_backend": "rediss://:p@cache/1?ssl_cert_reqs=required&ssl_ca_certs=%2Fca.pem"},
            "rediss://:p@cache:6379/1?ssl_ca_certs=%2Fca.pem&ssl_cert_reqs=CERT_REQUIRED",
        ),
        ({"result_backend": "rediss://cache?ssl_cert_reqs=none"}, "rediss://cache:6379/0?ssl_cert_reqs=CERT_NONE"),
        ({"result_backend": "rediss://cache?ssl_cert_reqs=required&ssl_ciphers=HIGH"}, None),
        ({"result_backend": "rpc://"}, None),
    ],
)
def test_the_limit_store_is_the_redis_that_the_backend_uses(settings, url):
    assert find_backend_store(make_app(**settings)) == url


@pytest.mark.parametrize(
    ("broker", "tls", "transport", "url"),
    [
        ("redis://a", {"ssl_cert_reqs": None}, {}, "rediss://a?ssl_cert_reqs=CERT_NONE"),
        (
            "amqp://a",
            {"cert_reqs": ssl.CERT_OPTIONAL, "ssl_version": ssl.PROTOCOL_TLS_CLIENT},
            {},
            "amqps://a?cert_reqs=CERT_OPTIONAL",
        ),
        ("sentinel://a", {"ssl_ca_certs": "ca"}, {}, "sentinel://a?ssl_ca_certs=ca&sentinel_ssl=False"),
        ("sentinel://a", None, {"sentinel_kwargs": {"ssl": True}}, "sentinel://a?sentinel_ssl=True"),
    ],
)
def test_tls_options_mean_what_they_mean_in_python(broker, tls, transport, url):
    app = make_app(broker_url=broker, broker_use_ssl=tls, broker_transport_options=transport)
    assert find_broker_url(app.conf) == url


def test_an_unknown_tls_option_is_named_with_its_setting():
    with pytest.raises(Refusal, match="ciphers in the setting broker_use_ssl"):
        find_broker_url(make_app(broker_url="amqp://a", broker_use_ssl={"ciphers": "HIGH"}).conf)


def test_the_failover_strategy_orders_the_urls_after_the_first():
    app = make_app(broker_url="amqp://a;amqp://b;amqp://c", broker_failover_strategy=reversed)
    assert find_broker_url(app.conf) == "amqp://a;amqp://c;amqp://b"


@pytest.mark.parametrize(
    ("settings", "waits"),
    [
        ({}, (2_790, None)),
        ({"broker_connection_max_retries": None}, (None, None)),
        ({"broker_connection_max_retries": 3}, (12, 12)),
        ({"broker_connection_retry": False}, (0, 0)),
        ({"broker_connection_retry": False, "broker_connection_retry_on_startup": True}, (2_790, 0)),
    ],
)
def test_the_worker_waits_for_its_broker_as_long_as_celery_would(settings, waits):
    delivery = describe_delivery(SimpleNamespace(app=make_app(**settings), options={}))
    assert (delivery["start_wait"], delivery["reconnect_wait"]) == waits
