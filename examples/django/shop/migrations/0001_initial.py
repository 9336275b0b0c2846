import django.utils.timezone
import uuid
from django.db import migrations, models


class Migration(migrations.Migration):

    initial = True

    operations = [
        migrations.CreateModel(
            name='Order',
            fields=[
                ('id', models.UUIDField(default=uuid.uuid4, primary_key=True, serialize=False)),
                ('amount', models.DecimalField(decimal_places=2, max_digits=10)),
                ('items', models.PositiveIntegerField()),
                ('placed_at', models.DateTimeField(default=django.utils.timezone.now)),
                ('invoice', models.JSONField(null=True)),
                ('returned', models.BooleanField(null=True)),
            ],
        ),
    ]
