import "uplot/dist/uPlot.min.css";
import "./styles/theme.css";
import "./styles/base.css";
import "./styles/controls.css";
import "./styles/page.css";
import { render } from "preact";
import { onWarning } from "./api/client";
import { notify } from "./components/Toasts";
import { App } from "./shell/App";

onWarning((text) => notify(text, "warning"));
render(<App />, document.getElementById("app") as HTMLElement);
