"""Writes the rows of each given JSON file as pandas and DuckDB usually do, into files named FILE.MODE."""

import csv
import json
import sys
from pathlib import Path

import duckdb  # type: ignore[import-not-found]
import pandas  # type: ignore[import-untyped]

DUCKDB = {
    "csv": "FORMAT csv",
    "tsv": "FORMAT csv, DELIMITER '\t'",
    "bars": "FORMAT csv, DELIMITER '|'",
    "quoted": "FORMAT csv, FORCE_QUOTE *",
    "lines": "FORMAT json",
    "array": "FORMAT json, ARRAY true",
}

for name in sys.argv[1:]:
    rows = json.loads(Path(name).read_text(encoding="utf-8"))
    # A missing user turns a column of integers into floats.
    frame = pandas.DataFrame(rows, columns=["post_id", "user_id", "created_at"])
    frame["created_at"] = pandas.to_datetime(frame["created_at"])
    frame.to_csv(f"{name}.pandas-csv")
    frame.to_csv(f"{name}.pandas-tsv", sep="\t", index=False)
    frame.to_csv(f"{name}.pandas-excel", sep=";", index=False, encoding="utf-8-sig", lineterminator="\r\n")
    frame.to_csv(f"{name}.pandas-quoted", index=False, quoting=csv.QUOTE_NONNUMERIC, compression="gzip")
    frame.to_json(f"{name}.pandas-lines", orient="records", lines=True, date_format="iso")
    frame.to_json(f"{name}.pandas-array", orient="records", date_format="iso", indent=2)

    kind = "BIGINT" if isinstance(rows[0][0], int) else "VARCHAR"
    with duckdb.connect() as database:
        database.execute(f"CREATE TABLE likes (post_id {kind}, user_id {kind}, created_at TIMESTAMP)")
        database.executemany("INSERT INTO likes VALUES (?, ?, ?::TIMESTAMP)", rows)
        for mode, options in DUCKDB.items():
            database.execute(f"COPY likes TO '{name}.duckdb-{mode}' ({options})")
