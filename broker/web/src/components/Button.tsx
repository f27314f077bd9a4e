import type { ComponentChildren } from "preact";
import { Icon, type IconName } from "./Icon";

interface Props {
  kind?: "primary" | "danger" | "destructive" | "quiet";
  submit?: boolean;
  disabled?: boolean;
  onClick?: () => void;
  children: ComponentChildren;
}

export function Button({ kind, submit, ...rest }: Props) {
  return <button type={submit ? "submit" : "button"} class="button" data-kind={kind} {...rest} />;
}

interface IconProps {
  icon: IconName;
  label: string;
  expanded?: boolean;
  onClick: () => void;
}

export function IconButton({ icon, label, expanded, onClick }: IconProps) {
  return (
    <button
      type="button"
      class="icon-button"
      title={label}
      aria-label={label}
      aria-expanded={expanded}
      onClick={onClick}
    >
      <Icon name={icon} />
    </button>
  );
}
