// The script of the React page.

import { StrictMode } from "react";
import { hydrateRoot } from "react-dom/client";

import { App, type Props } from "./app.js";

const root = document.getElementById("root") as HTMLElement;
const props: Props = JSON.parse(decodeURIComponent(root.dataset.props ?? ""));
hydrateRoot(root, <StrictMode><App {...props} /></StrictMode>);
