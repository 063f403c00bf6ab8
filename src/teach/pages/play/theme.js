// The button that switches between light and dark colors. Until it is used, the system decides.

export function themeButton() {
  const button = document.getElementById("theme");
  const { dataset } = document.documentElement;
  const darkSystem = matchMedia("(prefers-color-scheme: dark)");

  const isDark = () => (dataset.theme ? dataset.theme === "dark" : darkSystem.matches);
  const showLabel = () => {
    button.textContent = isDark() ? "Light" : "Dark";
  };

  button.addEventListener("click", () => {
    dataset.theme = isDark() ? "light" : "dark";
    showLabel();
  });
  darkSystem.addEventListener("change", showLabel);

  showLabel();
  button.hidden = false;
}
