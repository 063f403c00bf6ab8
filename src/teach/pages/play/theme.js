// The light/dark theme toggle. The page follows the system theme until the first click.

export function initThemeButton() {
  const button = document.getElementById("theme");
  const { dataset } = document.documentElement;
  const prefersDark = matchMedia("(prefers-color-scheme: dark)");

  const isDark = () => (dataset.theme ? dataset.theme === "dark" : prefersDark.matches);
  const updateLabel = () => {
    button.textContent = isDark() ? "Light" : "Dark";
  };

  button.addEventListener("click", () => {
    dataset.theme = isDark() ? "light" : "dark";
    updateLabel();
  });
  prefersDark.addEventListener("change", updateLabel);

  updateLabel();
  button.hidden = false;
}
