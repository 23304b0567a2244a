// A site with the default settings of Next.js. Its pages don't say that they are dynamic, so only the client can tell Next.js.

export default function Layout({ children }) {
  return (
    <html lang="en">
      <body>{children}</body>
    </html>
  );
}
