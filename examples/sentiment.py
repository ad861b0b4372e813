#!/usr/bin/env python3
"""Scores each line with a model that each task loads once.

    rainstorm run 'file:reviews.txt | ./sentiment.py'
    rainstorm submit --file sentiment.json 'file:reviews.txt | ./sentiment.py'

The model is a logistic regression with made-up weights. A real one is loaded in the same place, and gets the same batches.
"""
import json
import math
import re
from pathlib import Path

from rainstorm import Batch, Context, Output, operator, run


class Model:
    def __init__(self, path: Path) -> None:
        self.weights: dict[str, float] = json.loads(path.read_text(encoding="utf-8"))
        print(f"loaded {len(self.weights)} weights from {path.name}")

    def predict(self, texts: list[str]) -> list[float]:
        sums = (sum(self.weights.get(word, 0) for word in re.findall(r"\w+", text.lower())) for text in texts)
        return [(1 + math.tanh(total / 2)) / 2 for total in sums]


MODEL = Model(Path(__file__).with_name("sentiment.json"))


@operator
def score(batch: Batch, ctx: Context[None]) -> Output:
    return [f"{positive:.2f}\t{line}" for positive, line in zip(MODEL.predict(batch.lines), batch.lines)]


if __name__ == "__main__":
    run(score)
