"""Compares the messages of a job with those of Debezium."""


def differences(ours, theirs, path=""):
    if isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
        ours, theirs = dict(enumerate(ours)), dict(enumerate(theirs))
    if isinstance(ours, dict) and isinstance(theirs, dict) and ours.keys() == theirs.keys():
        return [each for name in ours for each in differences(ours[name], theirs[name], f"{path}/{name}")]
    return [] if ours == theirs else [f"{path}: {str(ours)[:200]} instead of {str(theirs)[:200]}"]
