/** Shows a question with its answers as buttons or, without scripts, as a list. */
import { SecondaryButton } from "../../components/buttons.tsx";

interface QuestionProps {
  readonly text: string;
  readonly answers: readonly string[];
  readonly chosen: number | null;
  readonly onChoose: (index: number) => void;
}

export function Question({ text, answers, chosen, onChoose }: QuestionProps) {
  return (
    <fieldset class="lesson-question">
      <legend>{text}</legend>
      <div class="js-only lesson-answers">
        {answers.map((answer, i) => (
          <SecondaryButton
            key={i}
            aria-pressed={chosen === i}
            onClick={() => onChoose(i)}
          >
            {answer}
          </SecondaryButton>
        ))}
      </div>
      <ul class="no-js-only">
        {answers.map((answer, i) => <li key={i}>{answer}</li>)}
      </ul>
    </fieldset>
  );
}
