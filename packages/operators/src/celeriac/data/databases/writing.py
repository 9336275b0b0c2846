"""Writes a table artifact to a database in one transaction.

The order is lock, read the receipt, write rows and receipt, commit. A second execution waits for the lock and then
finds the receipt. If the first one died before its commit, the database has rolled back both rows and receipt.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack

import pyarrow as pa

from ...artifacts.tables import TableArtifact
from ...context import Context
from ...errors import InvalidInput
from ...runtime.compat import zip
from ...tabular.columns import require
from ..work import WRITE_AGAIN
from .database import Database
from .fitting import fit_column, plain_type
from .json_cells import read_exact_cells, spell_nested
from .receipts import Earlier, Receipt
from .statement import Statement
from .target import TableName, Target, TargetColumn

BATCH_BYTES = 2**20
MOST_BATCH_ROWS = 16_384


class TableWrite:
    def __init__(self, ctx: Context, database: Database, name: TableName, where: Statement | None) -> None:
        self._ctx, self._database, self._name, self._where = ctx, database, name, where
        self._source: TableArtifact = ctx.table(0)
        self._names: list[str] = self._source.schema.names
        self._keys: list[str] = ctx.params["keys"] or []
        self._content: str = self._source.sidecar.get("data_hash", self._source.uri)
        # pandas makes a frame without columns of an empty list of records.
        if self._names:
            require(self._source.schema.empty_table(), self._keys, "key column")

    def run(self) -> None:
        database = self._database
        target = database.resolve(self._name)
        with database.explaining(str(target)):
            receipt = Receipt(self._ctx, database, target)
            self._ctx.progress(0, 0, f"waiting for other writes to {target}")
            database.lock(target)
            target = database.resolve(self._name)
            earlier = receipt.find()
            # If the table was dropped, the rows that the receipt stands for are gone.
            if earlier is not None and target.columns and self._is_done(earlier, target):
                return
            if not target.columns and not self._names:
                self._ctx.warn("sql_nothing_written", f"{target} is not created, because the input has no columns")
                return
            if earlier is not None:
                receipt.delete()
            with ExitStack() as created:
                if not target.columns:
                    created.enter_context(database.creating(target, self._define_columns(), has_key=bool(self._keys)))
                    print(f"creating {target}")
                    target = database.resolve(self._name)
                self._write_rows(target, target.match(self._names))
                receipt.insert(self._content, self._source.rows)
            database.commit()

    def _is_done(self, earlier: Earlier, target: Target) -> bool:
        if not earlier.is_before_rerun:
            print(f"an earlier attempt has written the {earlier.rows} rows to {target}; nothing is written again")
            return True
        if self._ctx.params["mode"] != "append" or earlier.rows == 0:
            return False
        done = f"{earlier.name_run(self._ctx)} has already appended {earlier.rows} rows to {target}"
        if earlier.content != self._content:
            raise InvalidInput(
                f"{done}, and the rerun has other rows. A new run would append all of its rows, also those that are "
                "there. To correct rows, use mode upsert, or replace with where; to go on, use celeriac skip"
            )
        self._ctx.warn("sql_already_written", f"{done}, so the rerun writes nothing; {WRITE_AGAIN}")
        return True

    def _define_columns(self) -> str:
        quote, definitions = self._database.quote, []
        for field in self._source.schema:
            kind, is_key = plain_type(field.type), field.name in self._keys
            declared = self._database.column_type(kind, keys=len(self._keys) if is_key else 0)
            definitions.append(f"{quote(field.name)} {declared}{' NOT NULL' if is_key else ''}")
        if self._keys:
            definitions.append(f"PRIMARY KEY ({', '.join(map(quote, self._keys))})")
        return ", ".join(definitions)

    def _write_rows(self, target: Target, columns: list[TargetColumn]) -> None:
        database = self._database
        table, names = database.quote_table(target), [database.quote(column.name) for column in columns]
        for field, column in zip(self._source.schema, columns, strict=True):
            if field.type == pa.float64() and column.type == pa.float32():
                change = f'column "{column.name}" of {target} is {column.declared}, which keeps about 7 digits'
                self._ctx.warn("sql_value_changed", f"{change}; make it DOUBLE PRECISION to keep all")
        if self._ctx.params["mode"] == "replace":
            self._delete_rows(target)
        if not columns:
            return
        if self._ctx.params["mode"] == "upsert":
            self._upsert(target, columns)
        elif target.needs_insert:
            self._insert(table, names, f"FROM {self._fill_stage(target, columns)}")
        else:
            database.load(table, names, self._read_batches(target, columns))
        if self._where is not None:
            with database.explaining(self._where):
                inside = int(database.execute_where(f"SELECT COUNT(*) FROM {table}", self._where)[0][0])
            if inside < self._source.rows:
                outside = f"{self._source.rows - inside} of the {self._source.rows} new rows"
                raise InvalidInput(f"where: {outside} do not meet it, so the next run would not replace them")

    def _delete_rows(self, target: Target) -> None:
        # TRUNCATE would commit in MySQL, and block readers in PostgreSQL.
        database, delete = self._database, f"DELETE FROM {self._database.quote_table(target)}"
        if self._where is None:
            database.execute(delete)
        else:
            with database.explaining(self._where):
                database.execute_where(delete, self._where)
        deleted = database.count_changed_rows()
        self._ctx.metric("deleted_rows", deleted)
        print(f"replacing {deleted} rows of {target} with {self._source.rows}")
        if deleted and not self._source.rows:
            self._ctx.warn("sql_rows_deleted", f"deleted {deleted} rows of {target} and wrote none: the input is empty")

    def _fill_stage(self, target: Target, columns: list[TargetColumn]) -> str:
        database = self._database
        names = [database.quote(column.name) for column in columns]
        stage = database.create_stage(target, f"SELECT {', '.join(names)} FROM {database.quote_table(target)} LIMIT 0")
        database.load(stage, names, self._read_batches(target, columns))
        return stage

    def _insert(self, table: str, names: list[str], source: str) -> None:
        listed = ", ".join(names)
        self._database.execute(
            f"INSERT INTO {table} ({listed}){self._database.insert_options} SELECT {listed} {source}"
        )

    def _upsert(self, target: Target, columns: list[TargetColumn]) -> None:
        """Updates, then inserts. MySQL's own upsert would match on any unique index, not only on the keys."""
        database, quote = self._database, self._database.quote
        key_names = [columns[self._names.index(key)].name for key in self._keys]
        table, keys = database.quote_table(target), [quote(name) for name in key_names]
        if not any(unique <= set(key_names) for unique in target.unique_keys):
            index = f"CREATE UNIQUE INDEX {quote(target.name + '_key')} ON {quote(target.name)} ({', '.join(keys)})"
            raise self._ctx.invalid("keys", f"{target} has no primary key or unique index on them; add one: {index}")
        names = [quote(column.name) for column in columns]
        stage = self._fill_stage(target, columns)
        self._ctx.progress(0, 0, f"merging the rows into {target}", at_once=True)
        listed = ", ".join(keys)
        for row in database.execute(f"SELECT {listed} FROM {stage} GROUP BY {listed} HAVING COUNT(*) > 1 LIMIT 1"):
            shown = ", ".join(f"{name} = {value}" for name, value in zip(key_names, row, strict=True))
            raise InvalidInput(f"keys: several input rows have {shown}; remove the duplicates, or add a key")
        match = " AND ".join(f"t.{key} = s.{key}" for key in keys)
        texts = [quote(each.name) for each in columns if each.name in key_names and each.type == pa.string()]
        if respelt := database.find_respelt_key(table, stage, texts, match):
            change = f"the collation of {target} takes the key {respelt[0]!r} for {respelt[1]!r}, whose row is updated"
            self._ctx.warn("sql_keys_merged", f"{change}; to keep them apart, use a binary collation without padding")
        if others := [name for name in names if name not in keys]:
            database.update_from(table, stage, others, match)
        new_rows = f"FROM {stage} AS s WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {match})"
        # MySQL refuses even an empty INSERT that lacks a required column.
        if database.execute(f"SELECT 1 {new_rows} LIMIT 1"):
            self._insert(table, names, new_rows)

    def _read_batches(self, target: Target, columns: list[TargetColumn]) -> Iterator[pa.RecordBatch]:
        done, total, exact = 0, self._source.rows, read_exact_cells(self._source)
        for part in self._source.batches():
            size = max(1, min(MOST_BATCH_ROWS, BATCH_BYTES * part.num_rows // max(part.nbytes, 1)))
            for batch in part.to_batches(size):
                for key in self._keys:
                    if batch[key].null_count:
                        row = done + batch[key].to_pylist().index(None) + 1
                        raise InvalidInput(f'keys: "{key}" is null in row {row}, so it identifies no row')
                arrays = []
                for name, values, column in zip(self._names, batch.columns, columns, strict=True):
                    spelt = spell_nested(values, column, exact[name][done:] if name in exact else None)
                    arrays.append(fit_column(spelt, column, target, done + 1, self._database.check_values))
                yield pa.record_batch(arrays, names=self._names)
                done += batch.num_rows
                self._ctx.progress(done, total, "rows")
