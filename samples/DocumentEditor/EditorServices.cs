using DocumentEditor.Documents;
using DocumentEditor.Editing;
using DocumentEditor.SignIn;

namespace DocumentEditor;

public static class EditorServices
{
    /// <summary>Adds the sample's services. Locks use Redis if <c>ConnectionStrings:Redis</c> is set, and are otherwise in memory.</summary>
    public static void AddDocumentEditor(this IHostApplicationBuilder builder)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var services = builder.Services;
        var keySpace = builder.Configuration["KeySpace"];
        builder.AddRedisLocks(configure: options => options.KeyPrefix = string.IsNullOrEmpty(keySpace) ? "locks" : $"{keySpace}:locks");
        if (string.IsNullOrEmpty(builder.Configuration.GetConnectionString("Redis")))
            services.AddInMemoryLocking();

        services.AddOptions<EditorOptions>().BindConfiguration("Editor")
            .Validate(
                editor => editor.Ttl >= TimeSpan.FromSeconds(1) && editor.Ttl <= TimeSpan.FromHours(1),
                "Editor:Ttl must be between a second and an hour.")
            .ValidateOnStart();
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton<EditorView>();
        builder.AddDocuments();
        builder.AddStandInSignIn();

        services.AddHealthChecks().AddLocking();
        services.AddProblemDetails();
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = false); // Otherwise, invalid JSON causes a 500 in Development.
    }
}
