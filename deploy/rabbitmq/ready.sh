#!/bin/sh
# The health check of RabbitMQ. Version 4 drops a message from a quorum queue after 20 redeliveries, so the node is ready only
# once it has a policy that raises this limit. A queue's own lower limit still applies, and so does any policy of yours.
set -e
rabbitmq-diagnostics --quiet check_port_connectivity
marker="${TMPDIR:-/tmp}/celeriac-policy-set"
[ -e "$marker" ] && exit
rabbitmqctl set_policy --priority=-1 --apply-to quorum_queues celeriac-keeps-all '.*' '{"delivery-limit": 1000000}'
touch "$marker"
