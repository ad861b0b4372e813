// The responses about nodes and storage that the page reads. docs/api/openapi.yaml describes their fields.
import type { Problem } from "./client";

export interface Identity {
  name: string;
  read_only: boolean;
  node?: string;
  append_to?: string;
  /** The token can only read the views and dashboards of this job. */
  views_of?: string;
  single_job?: boolean;
  /** The single job has a password with which its owner can sign in. */
  has_owner?: boolean;
}

export interface ClusterNode {
  name: string;
  id: string;
  address: string;
  state: "alive" | "suspect" | "failed" | "left";
  updated: string;
}

export interface Machine {
  name: string;
  version: string;
}

export interface Suspicion {
  node: string;
  since: string;
  until?: string;
  outcome: "suspected" | "refuted" | "failed" | "left";
}

export interface Disk {
  node: string;
  bytes?: number;
  free_bytes?: number;
  forbids?: string;
  bad_records: number;
}

export interface Repair {
  group: number;
  replicas: number;
  in_doubt: string[];
  copy_bytes: number;
  waits_for: string;
}

export interface FilesHealth {
  copies: number;
  groups: number;
  unwell: Repair[];
  copy_bytes: number;
  copy_bytes_per_s: number;
  copy_seconds?: number;
  disks: Disk[];
}

export interface Status {
  version: string;
  meta: { store: string; at: string[] };
  warnings: string[];
  files?: FilesHealth;
}

export interface StoredFile {
  name: string;
  size: number;
  appends: number;
  nodes?: string[];
}

export type FileListingLine = StoredFile | { problem: string } | { end: true; files: number; error?: Problem };

export interface Stream {
  name: string;
  keep?: string;
  lines?: number;
  bytes?: number;
  oldest?: string;
  newest?: string;
  replicas?: string[];
  error?: Problem;
}
