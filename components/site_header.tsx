/** The header with the site's navigation, at the top of every page. */

interface Section {
  readonly title: string;
  readonly href: string;
  /** The path prefixes of the pages that belong to this section. */
  readonly paths: readonly string[];
}

const SECTIONS: readonly Section[] = [
  { title: "Explore", href: "/", paths: ["/simulate"] },
  { title: "Lessons", href: "/learn", paths: ["/learn"] },
  {
    title: "Experiments",
    href: "/experiments",
    paths: ["/experiments", "/runs", "/choose", "/pbs"],
  },
  { title: "Real clusters", href: "/clusters", paths: ["/clusters", "/api"] },
];

export function sectionOf(path: string): Section | undefined {
  return SECTIONS.find(({ href, paths }) =>
    path === href || paths.some((each) => path === each || path.startsWith(`${each}/`))
  );
}

export function SiteHeader({ path }: { readonly path: string }) {
  const current = sectionOf(path);
  const ariaCurrentOf = (section: Section): "page" | "true" | undefined => {
    if (path === section.href) return "page";
    return section === current ? "true" : undefined;
  };
  return (
    <header class="site">
      <nav aria-label="Site">
        <a class="brand" href="/">
          <Mark /> Dynamo Simulator
        </a>
        <ul>
          {SECTIONS.map((section) => (
            <li key={section.href}>
              <a href={section.href} aria-current={ariaCurrentOf(section)}>{section.title}</a>
            </li>
          ))}
        </ul>
      </nav>
    </header>
  );
}

function Mark() {
  return (
    <svg class="mark" viewBox="0 0 24 24" width="22" height="22" aria-hidden="true">
      <circle cx="12" cy="12" r="9" pathLength={100} />
      <circle class="mark-part" cx="12" cy="12" r="9" pathLength={100} />
      <circle class="mark-dot" cx="12" cy="12" r="2.6" />
    </svg>
  );
}
