using Payments.Charging;

namespace Payments.Simulation;

public static class SimulationServices
{
    public static void AddSimulatedSignIn(this IServiceCollection services)
    {
        services.AddAuthenticationCore(options => options.AddScheme<SimulatedSignIn>(nameof(SimulatedSignIn), displayName: null));
        services.AddAuthorization();
    }

    public static void AddSimulatedProvider(this IServiceCollection services)
    {
        services.AddSingleton<SimulatedProvider>();
        services.AddSingleton<IPaymentProvider>(provider => provider.GetRequiredService<SimulatedProvider>());
        services.AddHostedService<WebhookSender>();
    }
}
