using DocumentEditor;
using DocumentEditor.Documents;
using DocumentEditor.Editing;
using DocumentEditor.SignIn;

var builder = WebApplication.CreateBuilder(args);
builder.AddDocumentEditor();

var app = builder.Build();
app.UseExceptionHandler();
app.UseMiddleware<FailureMiddleware>();
app.UseStatusCodePages();
app.UseDefaultFiles(); // Serves wwwroot/index.html, which lists the documents.
app.UseStaticFiles();
app.UseAuthentication();
app.UseAuthorization();
app.MapFallbackToFile("/documents/{id:int}", "document.html"); // Serves the page for a single document.
app.MapSignIn();
app.MapDocuments();
app.MapEditing();
app.MapHealthChecks("/health");
await app.RunAsync();
