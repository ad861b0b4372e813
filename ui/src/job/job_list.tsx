import { useState } from "preact/hooks";

import { route } from "../api/client";
import { hasEnded, type Job, jobTitle } from "../api/jobs";
import { useJson } from "../api/poll";
import { Filter, matches, StateBadge, stateName } from "../components/display";
import { Icon } from "../components/icon";
import { asTyped } from "../components/job_text";
import { Loaded } from "../components/notice";
import { type Column, numberColumn, Table } from "../components/table";
import { bytes, count, duration, moment, rate } from "../format";
import { href, useTitle } from "../router";

const whileLive = (value: (job: Job) => number | undefined) => (job: Job) => (hasEnded(job) ? undefined : value(job));

function JobSummary({ job }: { job: Job }) {
  const severity = job.why?.severity ?? (job.reason ? "warning" : "ok");
  const problem = severity === "ok" ? undefined : (job.why?.text ?? job.reason);
  return (
    <>
      <a class="job-link" href={href("jobs", job.job)}>
        <b>{jobTitle(job)}</b> {job.name && <span class="muted">{job.job}</span>}
      </a>
      <code class="muted" title={job.sql ?? asTyped(job.text)}>
        {job.sql ?? asTyped(job.text)}
      </code>
      {problem && (
        <span class={`job-problem ${severity}`}>
          <Icon name={severity} /> {problem}
        </span>
      )}
    </>
  );
}

const COLUMNS: Column<Job>[] = [
  { title: "Job", value: jobTitle, cell: (job) => <JobSummary job={job} />, class: "wide clipped job-summary" },
  { title: "State", value: (job) => job.state, cell: (job) => <StateBadge state={job.state} /> },
  numberColumn("Input", whileLive((job) => job.rate), rate),
  numberColumn("Lag", whileLive((job) => job.lag_bytes), bytes, "optional"),
  numberColumn("Tasks", whileLive((job) => job.tasks), count, "optional"),
  numberColumn("Restarts", (job) => job.retries, count, "optional"),
  { title: "Started", value: (job) => job.submitted, cell: (job) => moment(job.submitted), class: "number optional" },
  numberColumn("Duration", (job) => job.seconds, duration, "optional"),
];

const NO_JOBS = (
  <>
    <h2>No jobs yet</h2>
    <p>
      <a href={href("new")}>Write a job here</a>, or run <code>rainstorm submit</code> in a terminal.
    </p>
  </>
);

// Live jobs come first, then failed ones, and within each group the newest.
const urgency = (job: Job) => (!hasEnded(job) ? 0 : job.state === "FAILED" ? 1 : 2);

function summaryOf(jobs: Job[]): string {
  const groups = ["live", "failed", "ended"].map((name, i) => ({ name, size: jobs.filter((job) => urgency(job) === i).length }));
  return groups.flatMap(({ name, size }) => (size > 0 ? [`${count(size)} ${name}`] : [])).join(" · ");
}

export function JobList() {
  const polled = useJson<{ jobs: Job[] }>(route`/jobs`, 2000);
  const [filter, setFilter] = useState("");
  useTitle("Jobs");
  return (
    <>
      <header class="title">
        <h1>Jobs</h1>
        <span class="muted summary">{summaryOf(polled.data?.jobs ?? [])}</span>
        <div class="tools">
          <Filter label="Filter jobs" value={filter} onChange={setFilter} />
        </div>
      </header>
      <div class="card">
        <Loaded from={polled}>
          {({ jobs }) => (
            <Table
              label="Jobs"
              columns={COLUMNS}
              rows={jobs
                .filter((job) => matches(filter, `${job.job} ${job.name ?? ""} ${stateName(job.state)} ${job.sql ?? job.text}`))
                .reverse()
                .sort((a, b) => urgency(a) - urgency(b))}
              rowKey={(job) => job.job}
              empty={jobs.length > 0 ? "No job matches the filter." : NO_JOBS}
            />
          )}
        </Loaded>
      </div>
    </>
  );
}
