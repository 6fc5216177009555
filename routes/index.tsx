import { define } from "../server/define.ts";
import { StageView, stageView } from "../server/pages/stage_view.tsx";

export const handler = define.handlers({ GET: (ctx) => stageView(ctx, false) });

export default define.page<typeof handler>(StageView);
