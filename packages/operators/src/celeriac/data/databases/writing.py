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
from ...tabular.utc_marks import add_zones
from ..work import WRITE_AGAIN
from .database import Database
from .fitting import fit_column, plain_type
from .json_cells import read_exact_cells, spell_nested
from .receipts import Earlier, Receipt
from .statement import Statement
from .target import TableName, Target, TargetColumn
from .write_order import Extent, WriteOrder, hash_condition

BATCH_BYTES = 2**20
MOST_BATCH_ROWS = 16_384


class TableWrite:
    def __init__(self, ctx: Context, database: Database, name: TableName, where: Statement | None) -> None:
        self._ctx, self._database, self._name, self._where = ctx, database, name, where
        self._source: TableArtifact = ctx.table(0)
        self._names: list[str] = self._source.schema.names
        self._keys: list[str] = ctx.params["keys"] or []
        self._newer_by: str | None = ctx.params.get("newer_by")
        self._content: str = self._source.sidecar.get("data_hash", self._source.uri)
        # pandas makes a frame without columns of an empty list of records.
        if self._names:
            require(self._source.schema.empty_table(), self._keys, "key column")
            require(self._source.schema.empty_table(), [self._newer_by] if self._newer_by else [], "newer_by column")
        if self._newer_by in self._keys:
            raise ctx.invalid("newer_by", "is a key, so it is the same in both rows; name a column such as updated_at")

    def run(self) -> None:
        database = self._database
        target = database.resolve(self._name)
        with database.explaining(str(target)):
            receipt = Receipt(self._ctx, database, target)
            self._ctx.progress(0, 0, f"waiting for other writes to {target}")
            database.lock(target)
            target = database.resolve(self._name)
            earlier, order = receipt.find(), WriteOrder(self._ctx, database, target, receipt)
            if earlier is None and self._ctx.params["mode"] == "append" and self._source.rows:
                earlier = receipt.find_renamed(self._content, self._source.rows)
            # If the table was dropped, the rows that the receipt stands for are gone.
            if earlier is not None and target.columns and self._is_done(earlier, target):
                order.repeat_warning()
                self._warn_of_missing(target)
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
                    self._warn_of_unknown_types(target)
                    target = database.resolve(self._name)
                self._write_rows(target, target.match(self._names), order)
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
        for field in add_zones(self._source.schema, self._source.sidecar):
            kind, is_key = plain_type(field.type), field.name in self._keys
            declared = self._database.column_type(kind, keys=len(self._keys) if is_key else 0)
            definitions.append(f"{quote(field.name)} {declared}{' NOT NULL' if is_key else ''}")
        if self._keys:
            definitions.append(f"PRIMARY KEY ({', '.join(map(quote, self._keys))})")
        return ", ".join(definitions)

    def _warn_of_unknown_types(self, target: Target) -> None:
        # The columns of an empty pandas frame have no types, and arrive here as text.
        if not self._source.rows and all(plain_type(kind) == pa.string() for kind in self._source.schema.types):
            problem = f"{target} is created from an input without rows, and all its columns are text"
            advice = "if later rows have numbers or times, drop it and create it with their types"
            self._ctx.warn("sql_stored_as_text", f"{problem}; {advice}")

    def _warn_of_numbers_as_text(self, target: Target, columns: list[TargetColumn]) -> None:
        """A single text column among typed ones is probably meant to be text, so it counts only as newer_by."""
        names = [
            field.name
            for field, column in zip(self._source.schema, columns, strict=True)
            if column.type == pa.string()
            and (pa.types.is_integer(field.type) or pa.types.is_floating(field.type) or pa.types.is_decimal(field.type))
        ]
        if self._newer_by in names:
            problem = f'"{self._newer_by}" is text in {target}, so newer_by takes 10 for older than 9'
            self._ctx.warn("sql_stored_as_text", f"{problem}; give the column a numeric type, and write the rows again")
        elif names and len(columns) > 1 and all(column.type == pa.string() for column in target.columns):
            problem = f'all columns of {target} are text, so the numbers in "{names[0]}" sort 10 before 9'
            self._ctx.warn("sql_stored_as_text", f"{problem}; change the table's types, or cast the input to text")

    def _warn_of_missing(self, target: Target) -> None:
        names = {name.casefold() for name in self._names}
        problem = target.describe_missing([each for each in target.columns if each.name.casefold() in names])
        if problem and self._source.rows and self._ctx.params.get("missing_columns") != "ignore":
            stale = ", and updated rows keep their old values" if self._keys else ""
            advice = "check the source, or set missing_columns to fail or ignore"
            self._ctx.warn("sql_columns_missing", f"{problem}, so new rows get null{stale}; {advice}")

    def _write_rows(self, target: Target, columns: list[TargetColumn], order: WriteOrder) -> None:
        problem = target.describe_missing(columns)
        if problem and self._source.rows and self._ctx.params.get("missing_columns") == "fail":
            raise InvalidInput(f"{problem}; check the source, or set missing_columns: ignore")
        for field, column in zip(self._source.schema, columns, strict=True):
            if field.type == pa.float64() and column.type == pa.float32():
                change = f'column "{column.name}" of {target} is {column.declared}, which keeps about 7 digits'
                self._ctx.warn("sql_value_changed", f"{change}; make it DOUBLE PRECISION to keep all")
        self._warn_of_missing(target)
        self._warn_of_numbers_as_text(target, columns)
        if self._ctx.params["mode"] == "replace":
            self._replace(target, columns, order)
        elif columns and self._ctx.params["mode"] == "upsert":
            self._upsert(target, columns, order)
        elif columns:
            self._append(target, columns)
            order.record({} if self._source.rows else None, None)

    def _append(self, target: Target, columns: list[TargetColumn]) -> None:
        table, names = self._database.quote_table(target), [self._database.quote(column.name) for column in columns]
        if target.needs_insert:
            self._insert(table, names, f"FROM {self._fill_stage(target, columns)}")
        else:
            self._database.load(table, names, self._read_batches(target, columns))

    def _replace(self, target: Target, columns: list[TargetColumn], order: WriteOrder) -> None:
        database, where, table = self._database, self._where, self._database.quote_table(target)
        words = {word.strip('"`[]') for word in where.words} if where else set()
        tested = [column for column in target.columns if column.name.lower() in words]
        old: Extent | None = order.measure(table, tested, where) if where and order.later else {}
        new: Extent | None = {} if self._source.rows else None
        deleted = self._delete_rows(target)
        if columns:
            self._append(target, columns)
        if columns and where is not None:
            with database.explaining(where):
                inside = int(database.execute_where(f"SELECT COUNT(*) FROM {table}", where)[0][0])
            if inside < self._source.rows:
                outside = f"{self._source.rows - inside} of the {self._source.rows} new rows"
                raise InvalidInput(f"where: {outside} do not meet it, so the next run would not replace them")
            new = order.measure(table, tested, where)
        order.record(new, old if deleted else None, hash_condition(where))

    def _delete_rows(self, target: Target) -> int:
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
        return deleted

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

    def _upsert(self, target: Target, columns: list[TargetColumn], order: WriteOrder) -> None:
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
        extent, is_changing = order.measure(stage, [each for each in columns if each.name in key_names]), False
        if others := [name for name in names if name not in keys]:
            updated, unproven = self._compare_ages(columns, match)
            if order.later:
                differs = " OR ".join(database.spell_difference(f"t.{name}", f"s.{name}") for name in others)
                pairs = f"{stage} AS s JOIN {table} AS t ON {unproven}"
                is_changing = bool(database.execute(f"SELECT 1 FROM {pairs} WHERE {differs} LIMIT 1"))
            database.update_from(table, stage, others, updated)
        order.record(extent, extent if is_changing else None)
        new_rows = f"FROM {stage} AS s WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {match})"
        # MySQL refuses even an empty INSERT that lacks a required column.
        if database.execute(f"SELECT 1 {new_rows} LIMIT 1"):
            self._insert(table, names, new_rows)

    def _compare_ages(self, columns: list[TargetColumn], match: str) -> tuple[str, str]:
        """Conditions for the rows to update, and for those among them whose input is not known to be newer."""
        if self._newer_by is None:
            return match, match
        column = columns[self._names.index(self._newer_by)]
        name = self._database.quote(column.name)
        old, new = (self._database.spell_sort_key(f"{side}.{name}", column) for side in "ts")
        return (
            f"{match} AND (t.{name} IS NULL OR {new} >= {old})",
            f"{match} AND (t.{name} IS NULL AND s.{name} IS NULL OR {new} = {old})",
        )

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
