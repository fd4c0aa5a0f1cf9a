using DocumentEditor.Editing;

namespace DocumentEditor.Documents;

/// <summary>An item in the response to <c>GET /api/documents</c>.</summary>
public sealed record ListedDocument(int Id, string Title, EditorInfo? Editor);

/// <summary>The response to <c>GET /api/documents/{id}</c>.</summary>
public sealed record ShownDocument(int Id, string Title, string Text, string? SavedBy, EditorInfo? Editor);

/// <summary>Maps the anonymous endpoints that return documents and their current editors.</summary>
public static class DocumentEndpoints
{
    public static void MapDocuments(this IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGet("/api/documents", async (IDocumentStore documents, EditorView editors, CancellationToken ct) =>
        {
            var all = await documents.ListAsync();
            return await Task.WhenAll(all.Select(async document =>
            {
                var editor = await editors.FindAsync(document.Id, ct);
                return new ListedDocument(document.Id, document.Title, editor);
            }));
        });

        endpoints.MapGet("/api/documents/{id:int}", async (int id, IDocumentStore documents, EditorView editors, CancellationToken ct) =>
        {
            var document = await documents.FindAsync(id);
            if (document is null)
                return Results.NotFound();

            var editor = await editors.FindAsync(id, ct);
            return Results.Ok(new ShownDocument(id, document.Title, document.Text, document.SavedBy, editor));
        });
    }
}
